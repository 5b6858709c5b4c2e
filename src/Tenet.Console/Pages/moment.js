// Revisions and times as people type them.

/** @typedef {number | Date | { agoSeconds: number }} Moment A number is a revision. */

/** @type {[RegExp, number][]} */
const units = [[/^(s|secs?|seconds?)$/, 1], [/^(m|mins?|minutes?)$/, 60], [/^(h|hrs?|hours?)$/, 3600], [/^(d|days?)$/, 86400], [/^(w|weeks?)$/, 604800]];

/**
 * @param {string} text Such as "1h30m" or "5 minutes ago".
 * @returns {{ agoSeconds: number } | null}
 */
function durationOf(text) {
  const amounts = text.replace(/^an? /, '1 ').replace(/^-|\s*ago$/g, '');
  const parts = [...amounts.matchAll(/(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gy)];
  if (parts.length === 0 || parts.map(part => part[0]).join('') !== amounts) return null;
  const agoSeconds = parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * (units.find(([name]) => name.test(unit))?.[1] ?? NaN), 0);
  return agoSeconds < 100 * 365 * 86400 ? { agoSeconds } : null;
}

/**
 * @param {string} text Such as "14:05", "yesterday 14:05:30" or "2026-03-01T14:05:00+01:00". Without a zone it is the browser's.
 * @param {Date} now
 * @returns {Date | null}
 */
function dateOf(text, now) {
  const match = /^(today|yesterday|\d{4}-\d\d-\d\d)?[ t]?(?:(\d?\d):(\d\d)(?::(\d\d)(?:\.\d+)?)? ?(z|utc|[+-]\d\d:\d\d)?)?$/.exec(text);
  if (!match || (!match[1] && !match[2])) return null;
  const [, named = 'today', hours = '0', minutes = '00', seconds = '00', zone = ''] = match;
  const local = new Date(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate() - (named === 'yesterday' ? 1 : 0)));
  const day = /^\d/.test(named) ? named : local.toISOString().slice(0, 10);
  const date = new Date(`${day}T${hours.padStart(2, '0')}:${minutes}:${seconds}${/^[zu]/.test(zone) ? 'Z' : zone}`);
  // A browser takes February 30 for a day in March.
  return !Number.isNaN(date.getTime()) && new Date(day).toISOString().startsWith(day) ? date : null;
}

/**
 * @param {string} typed
 * @param {Date} [now]
 * @returns {Moment} Throws if the text is neither a revision nor a time.
 */
export function parseMoment(typed, now = new Date()) {
  const text = typed.trim().toLowerCase();
  if (/^([1-9]\d{0,14}|[1-9]\d{0,2}(,\d{3}){1,4})$/.test(text)) return Number(text.replaceAll(',', ''));
  if (/^@\d{1,10}$/.test(text)) return new Date(Number(text.slice(1)) * 1000);
  const moment = durationOf(text) ?? dateOf(text, now);
  if (moment === null) throw new Error(`"${typed}" is neither a revision nor a time. Write it like 1234, 5 minutes ago, 14:05 or 2026-03-01 14:05.`);
  return moment;
}
