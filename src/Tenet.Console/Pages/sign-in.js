import { actAs, call, signIn } from './api.js';
import { clusterFacts, readAbout } from './cluster-name.js';
import { ask, field, h } from './dom.js';
import { readRights } from './rights.js';

let isOpen = false;

// "tenetctl console" may act as a user. No section starts before the page knows that user's rights.
for (let tries = 0; tries < 3; tries++) await readAbout();
if (clusterFacts().user) await takeUser(clusterFacts().user);

async function takeUser(name) {
  // etcd tells only root whether authentication is on. While it is off, a name means nothing.
  const { enabled = false } = await call('auth/status').catch(() => ({ enabled: true }));
  if (!enabled) return;
  actAs(name);
  // Without the rights, the page offers everything and the member refuses what is not allowed.
  await readRights(name).catch(() => {});
}

/** Asks for name and password while authentication is on. */
export async function openSignIn() {
  if (isOpen) return;
  isOpen = true;
  const name = h('input', { name: 'user', autocomplete: 'username', required: true, autofocus: true });
  const password = h('input', { name: 'password', type: 'password', autocomplete: 'current-password', required: true });
  const done = await ask({
    title: 'Sign in',
    body: [h('p', {}, 'This cluster has authentication enabled. You stay signed in until you close or reload this tab.'), field('User', name), field('Password', password)],
    yes: 'Sign in',
    submit: async () => {
      await signIn(name.value, password.value);
      await readRights(name.value);
      return true;
    },
  });
  isOpen = false;
  if (done) dispatchEvent(new CustomEvent('signed-in'));
}
