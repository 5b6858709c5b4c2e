import { plotBundle, whileShown } from './bundles.js';
import { h } from './dom.js';

/** @typedef {{ name?: string, points: [time: number, value: number | null][] }} Line */

const spanMin = 300_000;
const spanMax = 3_600_000;

/**
 * A chart of lines over the last hour, or as much of it as there is. A value is null where there is none.
 * Its heading has the last values, or those under the pointer. A build without the library shows figures in place of the lines.
 * @param {string} title
 * @param {Line[]} lines
 * @param {(value: number) => string} show Writes a value with its unit.
 * @returns {HTMLElement}
 */
export function chart(title, lines, show) {
  const times = timesOf(lines);
  const columns = lines.map(({ points }) => {
    const values = new Map(points);
    return times.map(time => values.get(time) ?? null);
  });
  const legend = h('span', { class: 'legend' });
  const moment = h('small', { class: 'moment' });
  /** @param {number | null} index */
  const onPoint = index => {
    legend.replaceChildren(...lines.map(({ name }, i) => {
      const value = columns[i].at(index ?? -1) ?? null;
      return h('span', { class: name ? `line-${i % 4}` : false }, name && `${name} `, value === null ? '–' : show(value));
    }));
    moment.textContent = index === null ? '' : new Date(times[index]).toLocaleTimeString('en-GB');
  };
  onPoint(null);

  // The samples have the time of the member, which may differ from the browser's.
  const end = times.at(-1) ?? Date.now();
  /** @type {[number, number]} */
  const span = [Math.min(times[0] ?? end, end - spanMin), end];
  const figures = lines.map(({ name }, i) => figuresOf(name, columns[i], show));
  const area = h('div', { class: 'plot' });
  const fill = () => {
    const bundle = plotBundle.module;
    if (!bundle || columns.flat().every(value => value === null)) {
      area.replaceChildren(...figures.map(text => h('p', {}, text)));
      return;
    }

    const drawing = whileShown(element => bundle.plotIn(element, { times, columns, span, show, onPoint }));
    drawing.role = 'img';
    drawing.ariaLabel = [title, ...figures].join('. ');
    area.replaceChildren(drawing, moment);
  };
  if (plotBundle.module === undefined) plotBundle.load().then(fill);
  else fill();
  return h('div', { class: 'panel chart' }, h('h2', {}, title, legend), area);
}

/**
 * The times of the last hour's points, and one more inside each pause of the samples, so that no line is drawn across it.
 * @param {Line[]} lines
 */
function timesOf(lines) {
  const all = [...new Set(lines.flatMap(({ points }) => points.map(([time]) => time)))].sort((a, b) => a - b);
  const times = all.filter(time => time >= all[all.length - 1] - spanMax);
  const steps = times.slice(1).map((time, i) => time - times[i]);
  const usual = steps.toSorted((a, b) => a - b)[(steps.length - 1) >> 1];
  return times.flatMap((time, i) => steps[i] > 2.5 * usual ? [time, time + steps[i] / 2] : [time]);
}

/**
 * @param {string | undefined} name
 * @param {(number | null)[]} column
 * @param {(value: number) => string} show
 */
function figuresOf(name, column, show) {
  const values = column.filter(value => value !== null);
  const range = values.length === 0 ? 'no samples' : `lowest ${show(Math.min(...values))}, highest ${show(Math.max(...values))}`;
  return name ? `${name}: ${range}` : range;
}
