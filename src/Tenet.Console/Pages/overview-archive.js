import { ago, dateOf, listed } from './amounts.js';
import { number } from './bytes.js';
import { h } from './dom.js';
import { sentence } from './health.js';
import { Card, footnote, lacking, warning } from './overview-card.js';

/** @typedef {import('./survey.js').ArchiveStatus} ArchiveStatus */

/**
 * @param {import('./survey.js').ArchivePoint | undefined} point
 * @param {string} now
 * @param {string} none What to say if there is no such point.
 * @returns {(Node | string)[]}
 */
function pointOf(point, now, none) {
  if (!point) return [none];
  const revision = `revision ${number(point.revision ?? 0)}`;
  if (!point.unix_nanos) return [revision];
  const time = dateOf(point.unix_nanos).toISOString();
  return [h('time', { datetime: time, title: time }, ago(point.unix_nanos, now)), h('small', {}, revision)];
}

/** @type {(status: ArchiveStatus) => [string, (Node | string)[]][]} */
const factsOf = ({ now_unix_nanos: now, archived, proof, copy, oldest, is_proving: isProving }) => [
  ['Archived up to', pointOf(archived, now, 'not known')],
  ['Last proof', pointOf(proof, now, isProving ? 'running' : 'none yet')],
  ['Last copy', pointOf(copy, now, 'none yet')],
  ['Restorable from', pointOf(oldest, now, 'not known')],
];

/** @type {(reply: import('./survey.js').Reply<ArchiveStatus>) => string} */
const takeoverText = ({ member, answer, gap }) => answer?.obstacle
  ? `${member.title} could not continue the archive: ${answer.obstacle}.`
  : `Cannot tell whether ${member.title} could continue the archive. ${gap?.text ?? 'It runs an older Tenet.'}`;

/** The continuous archive, as its writer sees it, and the members that could not continue it. */
export class ArchiveCard extends Card {
  constructor() {
    super('Archive');
  }

  /** @param {import('./survey.js').Survey} survey */
  update({ archives, leader, takeovers }) {
    if (this.isInUse || this.explain(archives, 'how the archive is')) return;
    const writers = archives.filter(({ answer }) => answer?.is_writer);
    const status = (writers.find(({ member }) => member === leader) ?? writers[0])?.answer;
    if (!status) {
      this.#showNoWriter(archives);
      return;
    }

    const problems = writers.flatMap(({ answer }) => answer?.problems ?? []);
    const names = listed(writers.map(({ member }) => member.title));
    this.show('ready',
      ...problems.map(text => warning(sentence(text))),
      ...takeovers.filter(({ answer }) => answer?.obstacle || !answer?.is_checked).map(reply => warning(takeoverText(reply))),
      h('dl', { class: 'pairs' }, factsOf(status).map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, ...value)))),
      footnote(`Written by ${names} to `, h('span', { class: 'mono' }, status.place), status.key_id ? ', encrypted. ' : ', not encrypted. ',
        'A proof restores the archive and compares it with the live data.'));
  }

  /** @param {import('./survey.js').Reply<ArchiveStatus>[]} archives */
  #showNoWriter(archives) {
    const place = archives.find(({ answer }) => answer?.place)?.answer?.place;
    const gaps = lacking(archives);
    if (gaps) this.say('partial', `Cannot tell. None of the members that answered ${place ? `writes the archive ${place}` : 'has an archive'}. ${gaps}`);
    else if (place) this.say('failed', `No member writes the archive ${place}.`);
    else this.say('empty', 'There is no archive. With ', h('code', {}, '--backup-url'), ' on all members, any past state can be restored.');
  }
}
