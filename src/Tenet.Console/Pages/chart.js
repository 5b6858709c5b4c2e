import { draw, h } from './dom.js';

const width = 300;
const height = 100;

/**
 * A chart of one or two lines over the last hour, or as much of it as there is. Each line is { name, points }, where a point is [time, value] and the value null where there is none.
 * `show` writes a value.
 */
export function chart(title, lines, show) {
  // The samples have the time of the member, which may differ from the browser's.
  const now = Math.max(0, ...lines.map(line => line.points.at(-1)?.[0] ?? 0)) || Date.now();
  const first = Math.min(...lines.map(line => line.points[0]?.[0] ?? now));
  const span = Math.max(300_000, Math.min(3_600_000, now - first));
  const values = lines.flatMap(line => line.points.map(point => point[1])).filter(value => value !== null);
  const top = niceTop(Math.max(...values, 0));
  const x = time => (width * (time - now + span) / span).toFixed(1);
  const y = value => (height - height * value / top).toFixed(1);
  /** The points of each part without gaps, with L between them. */
  const partsOf = points => {
    const parts = [[]];
    for (const [time, value] of points) {
      if (value === null) parts.push([]);
      else if (time >= now - span) parts.at(-1).push(`${x(time)} ${y(value)}`);
    }

    return parts.filter(part => part.length > 0).map(part => part.join('L'));
  };
  const marker = draw('line', { class: 'marker', y1: 0, y2: height });
  const drawing = draw('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': title },
    ...[0, 0.5, 1].map(at => draw('line', { class: 'grid', x1: 0, x2: width, y1: at * height, y2: at * height })),
    ...lines.length > 1 ? [] : partsOf(lines[0].points).map(part => draw('path', { d: `M${part}V${height}H${parseFloat(part)}Z`, class: 'area' })),
    ...lines.map((line, i) => draw('path', { d: partsOf(line.points).map(part => `M${part}h.1`).join(''), class: i === 0 ? 'first' : 'second' })), marker);
  const legend = h('span', { class: 'legend' });
  const end = h('span');
  /** Shows the values of a moment under the pointer, or the last ones. */
  const tell = time => {
    const at = line => time === null ? line.points.at(-1) : line.points.reduce((best, point) => Math.abs(point[0] - time) < Math.abs(best[0] - time) ? point : best);
    const shown = lines.map(line => line.points.length > 0 ? at(line) : [now, null]);
    legend.replaceChildren(...lines.map(({ name }, i) => h('span', { class: name && (i === 0 ? 'first' : 'second') }, `${name ? `${name} ` : ''}${shown[i][1] === null ? '–' : show(shown[i][1])}`)));
    end.textContent = time === null ? 'now' : new Date(shown[0][0]).toLocaleTimeString('en-GB');
    marker.toggleAttribute('hidden', time === null);
    marker.setAttribute('x1', x(shown[0][0]));
    marker.setAttribute('x2', x(shown[0][0]));
  };
  drawing.addEventListener('pointermove', event => {
    const { left, width: wide } = drawing.getBoundingClientRect();
    tell(now - span + span * (event.clientX - left) / wide);
  });
  drawing.addEventListener('pointerleave', () => tell(null));
  tell(null);
  return h('div', { class: 'panel chart' }, h('h2', {}, title, legend), drawing,
    h('span', { class: 'top' }, values.length > 0 ? show(top) : ''), h('div', { class: 'scale' }, h('span', {}, `${Math.round(span / 60_000)} minutes ago`), end));
}

/** A round number at or above the largest value. */
function niceTop(value) {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].find(step => step * power >= value) * power;
}

/** Series of samples: what grew, per second; parts of a histogram; plain values. */
export class Series {
  constructor({ names, samples }) {
    this.names = names;
    this.samples = samples;
  }

  has(name) {
    return this.names.some(one => one === name || one.startsWith(name + ' '));
  }

  values(name) {
    const at = this.names.indexOf(name) + 1;
    return this.samples.map(sample => [sample[0], at > 0 ? sample[at] ?? null : null]);
  }

  rate(name) {
    return this.#steps(name).map(([time, seconds, grown]) => [time, grown === null ? null : grown / seconds]);
  }

  /** The bound below which a part of the observations of each moment is. */
  quantile(part, name) {
    const buckets = this.names.filter(one => one.startsWith(name + ' ')).map(one => [parseFloat(one.split(' ')[1].replace('+Inf', 'Infinity')), this.#steps(one)]);
    return this.samples.slice(1).map(([time], i) => {
      const counts = buckets.map(([bound, steps]) => [bound, steps[i][2] ?? 0]);
      const all = counts.at(-1)?.[1] ?? 0;
      if (all === 0) return [time, null];
      const at = counts.findIndex(([, count]) => count >= part * all);
      const [from, below] = at > 0 ? counts[at - 1] : [0, 0];
      const [to, upTo] = counts[at];
      return [time, to === Infinity ? from : from + (to - from) * (part * all - below) / (upTo - below || 1)];
    });
  }

  #steps(name) {
    const values = this.values(name);
    // A number that has become smaller counts from a new start of the member.
    return values.slice(1).map(([time, value], i) => [time, (time - values[i][0]) / 1000, value === null || values[i][1] === null || value < values[i][1] ? null : value - values[i][1]]);
  }
}
