import { call, isSignedIn, permissionsOf, user } from './api.js';
import { endOfPrefix, show, typed } from './bytes.js';
import { ask, button, field, h, icon, menu, table } from './dom.js';
import { covers, isRoot, mayManage, only } from './rights.js';

export const create = () => new UsersView();

const nameOf = ({ from, end }) => end === '' ? show(from) : end === '\0' && (from === '' || from === '\0') ? 'all keys' : end === endOfPrefix(from) ? `${show(from)}…` : `${show(from)} to before ${show(end)}`;

const verbs = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };

class UsersView {
  #state = h('div');
  #users = h('div', {}, h('p', { class: 'panel empty' }, 'Reading…'));
  #roles = h('div', {}, h('p', { class: 'panel empty' }, 'Reading…'));
  #answer = h('p', { role: 'status' });
  #user = h('select', { 'aria-label': 'User', change: () => this.#judge() });
  #key = h('input', { class: 'mono grow', placeholder: '/app/settings', 'aria-label': 'Key', spellcheck: 'false', input: () => this.#judge() });
  #rolesByName = new Map();
  #rolesOf = new Map();

  constructor() {
    const add = (text, run) => only(mayManage, button(run, { icon: 'plus', text }));
    this.element = h('section', { class: 'page' },
      h('header', {}, h('h1', {}, 'Users'), add('Add user…', () => this.#addUser())), this.#state, this.#users,
      h('header', {}, h('h1', {}, 'Roles'), add('Add role…', () => this.#change('Add a role', 'Add', [['name', 'Name']], ({ name }) => call('auth/role/add', { name })))), this.#roles,
      h('div', { class: 'panel question' }, h('h2', {}, 'What may a user do with a key?'), h('div', { class: 'bar' }, this.#user, this.#key), this.#answer));
    addEventListener('signed-in', () => this.#look());
  }

  show() {
    this.#look();
  }

  press(event) {
    if (event.key === 'r') this.#look();
    return event.key === 'r';
  }

  #look = () => this.#read().catch(failure => {
    for (const part of [this.#users, this.#roles]) part.replaceChildren(h('p', { class: 'panel empty' }, `This could not be read: ${failure.message}`));
  });

  async #read() {
    // Only root may see others.
    const { enabled = false } = isRoot() ? await call('auth/status') : { enabled: true };
    const { users = [] } = isRoot() ? await call('auth/user/list') : { users: [user] };
    this.#rolesOf = new Map(await Promise.all(users.map(async name => [name, (await call('auth/user/get', { name })).roles ?? []])));
    const { roles = [] } = isRoot() ? await call('auth/role/list') : { roles: this.#rolesOf.get(user) };
    this.#rolesByName = new Map(await Promise.all(roles.map(async role => [role, permissionsOf(await call('auth/role/get', { role }))])));
    const isReady = this.#rolesOf.get('root')?.includes('root');
    this.#state.replaceChildren(h('div', { class: 'panel note-bar' }, icon(enabled ? 'users' : 'warn'),
      h('span', { class: 'grow' }, enabled ? `Authentication is on: everybody has to sign in.${user && ` You are ${user}.`}` : 'Authentication is off: everybody who reaches the cluster may do everything. '
        + (isReady ? '' : 'To switch it on, add the user root and give it the role root.')),
      // The token is only in the memory of this page.
      isSignedIn() && button(() => location.reload(), { text: 'Sign out' }),
      mayManage() && (enabled || isReady) && button(() => this.#turn(enabled), { text: enabled ? 'Switch off…' : 'Switch on…' })));
    const list = (heads, rows, none) => rows.length === 0 ? h('p', { class: 'panel empty' }, none) : table(heads, rows);
    this.#users.replaceChildren(list(['Name', 'Roles', ''], users.map(name => [h('strong', {}, name), this.#rolesOf.get(name).map(role => h('span', { class: 'tag' }, role)), mayManage() && this.#menuOfUser(name)]), 'There are no users.'));
    this.#roles.replaceChildren(list(['Name', 'May', ''], roles.map(role => [
      h('strong', {}, role),
      role === 'root' ? 'do everything' : this.#rolesByName.get(role).map(permission => h('div', {}, `${verbs[permission.type]} `, h('span', { class: 'mono' }, nameOf(permission)))),
      mayManage() && this.#menuOfRole(role)]), 'There are no roles.'));
    const chosen = this.#user.value;
    this.#user.replaceChildren(...users.map(name => h('option', { value: name }, name)));
    if (chosen) this.#user.value = chosen;
    this.#judge();
  }

  #judge() {
    const user = this.#user.value;
    if (!user || !this.#key.value) {
      this.#answer.textContent = 'Choose a user and enter a key.';
      return;
    }
    const roles = this.#rolesOf.get(user);
    const by = type => roles.find(role => role === 'root' || this.#rolesByName.get(role)?.some(one => one.type.includes(type) && covers(one, typed(this.#key.value))));
    const [reads, writes] = [by('READ'), by('WRITE')];
    this.#answer.replaceChildren(h('strong', {}, user), reads || writes
      ? ` may ${[reads && `read it (role ${reads})`, writes && `write it (role ${writes})`].filter(Boolean).join(' and ')}${reads && writes ? '' : `, but not ${reads ? 'write' : 'read'} it`}.`
      : ' may neither read nor write it.');
  }

  /** Asks for some fields, carries out a change and shows the result. A field is [name, label, type or choices]. */
  async #change(title, yes, fields, run, explanation = '', isDangerous = false) {
    const inputs = fields.map(([name, label, kind = 'text'], i) => [name, label, Array.isArray(kind)
      ? h('select', {}, kind.map(([value, text]) => h('option', { value }, text)))
      : h('input', { type: kind, required: kind !== 'checkbox', autofocus: i === 0, autocomplete: kind === 'password' ? 'new-password' : 'off' })]);
    const isDone = await ask({
      title, yes, isDangerous,
      body: [explanation && h('p', {}, explanation), ...inputs.map(([, label, input]) => field(label, input))].filter(Boolean),
      submit: async () => {
        await run(Object.fromEntries(inputs.map(([name, , input]) => [name, input.value])));
        return true;
      },
    });
    if (isDone) this.#look();
  }

  #addUser() {
    return this.#change('Add a user', 'Add', [['name', 'Name'], ['password', 'Password', 'password']], ({ name, password }) => call('auth/user/add', { name, password }));
  }

  #turn(isOn) {
    return isOn
      ? this.#change('Switch authentication off', 'Switch off', [], () => call('auth/disable'), 'Everybody who reaches the cluster may then do everything.', true)
      : this.#change('Switch authentication on', 'Switch on', [], () => call('auth/enable'), 'Programs that do not sign in are refused from then on, and so is this page until you do.', true);
  }

  #menuOfUser(name) {
    const roles = this.#rolesOf.get(name);
    const others = [...this.#rolesByName.keys(), 'root'].filter((role, i, all) => !roles.includes(role) && all.indexOf(role) === i).map(role => [role, role]);
    return menu(`Change ${name}`, () => [
      others.length > 0 && { text: 'Give a role…', run: () => this.#change(`Give ${name} a role`, 'Give', [['role', 'Role', others]], ({ role }) => call('auth/user/grant', { user: name, role })) },
      roles.length > 0 && { text: 'Take a role away…', run: () => this.#change(`Take a role from ${name}`, 'Take away', [['role', 'Role', roles.map(role => [role, role])]], ({ role }) => call('auth/user/revoke', { name, role })) },
      { text: 'Change the password…', run: () => this.#change(`New password for ${name}`, 'Change', [['password', 'Password', 'password']], ({ password }) => call('auth/user/changepw', { name, password })) },
      { text: 'Delete…', isDangerous: true, run: () => this.#change(`Delete ${name}`, 'Delete', [], () => call('auth/user/delete', { name }), 'Programs that sign in with this name are refused from then on.', true) },
    ]);
  }

  #menuOfRole(role) {
    const permissions = this.#rolesByName.get(role);
    return menu(`Change the role ${role}`, () => [
      role !== 'root' && {
        text: 'Allow…',
        run: () => this.#change(`Allow ${role}`, 'Allow', [['type', 'To', Object.entries(verbs)], ['extent', 'What', [['prefix', 'keys that begin with'], ['key', 'one key']]], ['key', 'Key or beginning']], ({ type, extent, key }) =>
          call('auth/role/grant', { name: role, perm: { permType: type, key: btoa(typed(key)), ...extent === 'prefix' && { range_end: btoa(endOfPrefix(typed(key))) } } })),
      },
      permissions.length > 0 && {
        text: 'Forbid…',
        run: () => this.#change(`Take a permission from ${role}`, 'Forbid', [['at', 'Permission', permissions.map((one, i) => [i, `${verbs[one.type]} ${nameOf(one)}`])]], ({ at }) =>
          call('auth/role/revoke', { role, key: btoa(permissions[at].from), range_end: btoa(permissions[at].end) })),
      },
      { text: 'Delete…', isDangerous: true, run: () => this.#change(`Delete the role ${role}`, 'Delete', [], () => call('auth/role/delete', { role }), 'Its users lose what it permits.', true) },
    ]);
  }
}
