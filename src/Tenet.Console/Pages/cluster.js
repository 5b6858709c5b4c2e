import { call, samples, stream } from './api.js';
import { number, size, toArray } from './bytes.js';
import { certificatesOf } from './certificates.js';
import { chart, Series } from './chart.js';
import { clusterFacts } from './cluster-name.js';
import { ask, attempt, button, download, field, h, icon, isInUse, menu, repaint, table, tell } from './dom.js';
import { levelOf } from './health.js';
import { isRoot, mayManage, only } from './rights.js';
import { latestSurvey, orderMember, survey } from './survey.js';

const hex = id => BigInt(id).toString(16);
const seconds = value => value < 0.001 ? `${(value * 1e6).toFixed(0)} µs` : value < 1 ? `${(value * 1000).toFixed(value < 0.01 ? 1 : 0)} ms` : `${value.toFixed(1)} s`;
export const create = () => new ClusterView();

class ClusterView {
  #members = h('div', {}, h('p', { class: 'panel empty' }, 'Asking the members…'));
  #alarms = h('div', { class: 'alarms', hidden: true });
  #source = h('div', { class: 'heading', hidden: true });
  #certificates = h('p', { class: 'hint certificates', hidden: true });
  #charts = h('div', { class: 'charts' });
  #own = null;
  #leader = null;

  constructor() {
    this.element = h('section', { class: 'page' },
      h('header', {}, h('h1', {}, 'Cluster'), only(isRoot, button(() => this.#snapshot(), { icon: 'save', text: 'Snapshot' })),
        only(mayManage, button(() => this.#compact(), { text: 'Compact…' })), only(mayManage, button(() => this.#add(), { icon: 'plus', text: 'Add member…' }))),
      this.#alarms, this.#members, this.#source, this.#certificates, this.#charts);
    addEventListener('survey', () => this.#paint());
  }

  show() {
    this.#paint();
    this.#look();
  }

  press(event) {
    if (event.key === 'r') this.#look();
    return event.key === 'r';
  }

  #look = survey;

  #paint = attempt(async () => {
    const { members: all, leader, failure } = latestSurvey() ?? {};
    if (!all || !this.element.isConnected) return;
    const own = all.find(member => member.isOwn);
    this.#own = own?.ID;
    this.#leader = leader?.ID;
    if (failure) this.#members.replaceChildren(h('p', { class: 'panel empty' }, failure.needsSignIn ? 'Sign in to see the members.' : `The members cannot be listed. ${failure.message}`));
    else if (!isInUse(this.#members)) this.#showMembers(all);
    this.#showAlarms(all);
    const kept = !failure && await samples();
    this.#source.hidden = this.#charts.hidden = !kept;
    this.#certificates.replaceChildren(...kept ? certificatesOf(kept) : []);
    this.#certificates.hidden = !this.#certificates.hasChildNodes();
    if (!kept) return;
    this.#source.replaceChildren(h('h2', {}, clusterFacts().server === 'tenetctl' ? 'Charts of the first endpoint that answers' : `Charts of ${own?.title ?? 'this member'}`),
      all.length > 1 ? h('span', { class: 'hint' }, 'They show one member, not the whole cluster.') : '');
    this.#showCharts(new Series(kept));
  });

  #showMembers(all) {
    repaint(this.#members, table(['Member', 'Role', 'Version', 'Database', 'Behind', 'Addresses for clients', ''], all.map(member => {
      const { status, judged } = member;
      const quota = Number(status?.dbSizeQuota ?? 0);
      const isLeader = this.#leader === member.ID;
      return [
        h('div', {}, h('span', { class: `dot ${levelOf(member)}` }), h('strong', {}, member.name || 'not started yet'), member.ID === this.#own && ' (this one)', h('small', {}, hex(member.ID))),
        isLeader ? h('span', { class: 'tag' }, 'leader') : judged.role,
        judged.version ?? '',
        status
          ? h('div', {}, quota > 0 && h('meter', { min: 0, max: quota, high: quota * 0.8, value: Number(status.dbSize), title: `Quota ${size(quota)}` }),
            h('small', {}, `${size(Number(status.dbSize))}${quota > 0 ? ` of ${size(quota)}` : ''}, ${size(Number(status.dbSizeInUse))} in use`))
          : h('span', { class: member.gap.kind === 'denied' ? 'hint' : 'problem' }, member.gap.text),
        status ? lag(Number(judged.lag ?? 0)) : '',
        h('span', { class: 'mono' }, (member.clientURLs ?? []).join(', ')),
        mayManage() && this.#menuOf(member, isLeader)];
    })));
  }

  #menuOf(member, isLeader) {
    const name = member.name || hex(member.ID);
    const order = (text, title, explanation, yes, run, isDangerous = false) => ({
      text, isDangerous,
      run: async () => {
        const isDone = await ask({ title, body: [h('p', {}, explanation)], yes, isDangerous, submit: async () => { await run(); return true; } });
        if (isDone) {
          tell(`${yes}: done`);
          this.#look();
        }
      },
    });
    return menu(`Maintain ${name}`, () => [
      member.status && order('Defragment…', `Defragment ${name}`, 'This gives unused space of the database file back to the file system. While it runs, the member may answer more slowly; etcd answers nothing. Do one member after another, the leader last.',
        'Defragment', () => orderMember(member.ID, 'maintenance/defragment')),
      member.status && !isLeader && !member.isLearner && order('Make leader…', `Make ${name} the leader`, 'Writes wait for a moment while the leadership changes.', 'Make leader',
        () => orderMember(this.#leader, 'maintenance/transfer-leadership', { targetID: member.ID })),
      member.judged.role === 'learner' && order('Promote…', `Promote ${name}`, 'The learner gets a vote. From then on, writes need a majority that counts it.', 'Promote', () => call('cluster/member/promote', { ID: member.ID })),
      order('Remove…', `Remove ${name}`, 'The member leaves the cluster for good and stops. It cannot come back with its data directory. The others must have a majority without it.', 'Remove', () => call('cluster/member/remove', { ID: member.ID }), true),
    ]);
  }

  #showAlarms(all) {
    const alarms = all.flatMap(member => (member.status?.errors ?? []).filter(text => /alarm/i.test(text) || /NOSPACE|CORRUPT/.test(text)));
    const hasNoSpace = alarms.some(text => /NOSPACE/.test(text));
    const hasDamage = alarms.some(text => /CORRUPT/.test(text));
    this.#alarms.hidden = !hasNoSpace && !hasDamage;
    this.#alarms.replaceChildren(...[
      hasNoSpace && ['NOSPACE', 'The database has reached its quota, so the cluster refuses writes. '
        + 'Raise the quota, or delete what is not needed'
        + (latestSurvey()?.hasUpkeep ? '. Upkeep does the rest. Defragment a member without it, and then clear its alarm.' : ', compact and defragment each member. Then clear this alarm.')],
      hasDamage && ['CORRUPT', 'Members have different data. Members of Tenet replace the one that is wrong, which ends this alarm. If it stays, find out which one is wrong and replace it before you clear the alarm.'],
    ].filter(Boolean).map(([name, text]) => h('div', { class: 'alarm', role: 'alert' }, icon('warn'), h('span', { class: 'grow' }, h('strong', {}, name), ' ', text),
      mayManage() && button(attempt(async () => {
        const { alarms: raised = [] } = await call('maintenance/alarm', { action: 'GET' });
        for (const one of raised) if (one.alarm === name) await call('maintenance/alarm', { action: 'DEACTIVATE', memberID: one.memberID, alarm: one.alarm });
        this.#look();
      }), { text: 'Clear' }))));
  }

  #showCharts(series) {
    const latency = ['etcd_server_request_duration_seconds', 'etcd_server_apply_duration_seconds'].find(name => series.has(name));
    const both = name => [{ name: 'median', points: series.quantile(0.5, name) }, { name: 'p99', points: series.quantile(0.99, name) }];
    this.#charts.replaceChildren(
      chart('Requests per second', [{ points: series.rate('etcd_server_client_requests_total') }], value => value < 10 ? value.toFixed(1) : number(Math.round(value))),
      chart('Latency', both(latency), seconds),
      chart('Disk sync', both('etcd_disk_wal_fsync_duration_seconds'), seconds),
      chart('Watchers', [{ points: series.values('etcd_debugging_mvcc_watcher_total') }], number),
      chart('Memory', [{ points: series.values('process_resident_memory_bytes') }], size),
      chart('Database', [{ name: 'file', points: series.values('etcd_mvcc_db_total_size_in_bytes') }, { name: 'in use', points: series.values('etcd_mvcc_db_total_size_in_use_in_bytes') }], size));
  }

  /** Saves a backup that tenetutl and etcdutl restore. */
  #snapshot = attempt(async () => {
    const parts = [];
    let count = 0;
    for await (const { blob } of stream('maintenance/snapshot', {})) {
      if (!blob) continue;
      const part = toArray(atob(blob));
      parts.push(part);
      count += part.length;
    }
    download('snapshot.db', ...parts);
    tell(`Saved a snapshot of ${size(count)}. "tenetutl snapshot restore" or etcdutl restores it.`);
  });

  #compact = attempt(async () => {
    const now = Number((await call('maintenance/status')).header.revision);
    const revision = h('input', { type: 'number', min: '1', max: now, value: now, required: true, autofocus: true });
    const isDone = await ask({
      title: 'Compact the history',
      isDangerous: true,
      body: [h('p', {}, 'This removes old values up to a revision. Keys keep their present values; history, old revisions and watchers that start further back are lost.'), field('Up to revision', revision)],
      yes: 'Compact',
      submit: async () => { await call('kv/compaction', { revision: revision.value }); return true; },
    });
    if (isDone) tell(`Compacted up to revision ${number(revision.value)}`);
  });

  #add = attempt(async () => {
    const url = h('input', { class: 'mono', type: 'url', placeholder: 'http://10.0.0.4:2380', required: true, autofocus: true });
    const isVoter = h('input', { type: 'checkbox' });
    const added = await ask({
      title: 'Add a member',
      body: [h('p', {}, 'This tells the cluster of a new member. Start it afterwards with --initial-cluster-state=existing. As a learner it gets all data and has no vote until you promote it, so it cannot cost the cluster its majority.'),
        field('Its address for other members', url), h('label', { class: 'check' }, isVoter, ' Give it a vote at once')],
      yes: 'Add',
      submit: () => call('cluster/member/add', { peerURLs: [url.value], isLearner: !isVoter.checked }),
    });
    if (!added) return;
    this.#look();
    const names = added.members.map(member => (member.peerURLs ?? []).map(one => `${member.name || 'NAME'}=${one}`)).flat().join(',');
    // A member cannot listen at a name, and says itself at which address clients reach it.
    const { hostname, port, protocol } = new URL(url.value);
    const own = /^[\d.]+$|^\[/.test(hostname) ? hostname : '0.0.0.0';
    const clients = added.members.some(member => member.clientURLs?.[0]?.startsWith('https:')) ? 'https:' : 'http:';
    await ask({
      title: 'Start the new member',
      isWide: true,
      body: [h('p', {}, 'Choose its NAME and run:'), h('pre', { class: 'mono command' }, [
        'tenet --name NAME --initial-cluster-state existing', `--initial-cluster ${names}`, `--initial-advertise-peer-urls ${url.value} --listen-peer-urls ${protocol}//${own}:${port}`,
        `--advertise-client-urls ${clients}//${hostname}:2379 --listen-client-urls ${clients}//${own}:2379`].join(' \\\n  '))],
    });
  });
}

const lag = entries => entries <= 0 ? '0' : `${number(entries)} ${entries === 1 ? 'entry' : 'entries'}`;
