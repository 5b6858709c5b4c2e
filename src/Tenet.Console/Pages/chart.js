export { chart } from './time-chart.js';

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
