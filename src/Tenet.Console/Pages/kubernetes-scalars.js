// How Kubernetes' JSON writes the types that are no objects there.
import { decode, show, toArray } from './bytes.js';
import { parse } from './json.js';
import { literalNode, textNode } from './nodes.js';
import { fieldOf, fieldsIn, wires } from './protobuf.js';

/** @import { Node } from './nodes.js' */
/** @import { WireField } from './protobuf.js' */

/** @typedef {{ wire: number, read: (field: WireField) => Node | null }} Scalar `read` gives null for a value that it cannot show whole. */

/** @type {(bytes: string) => string} */
export const stringOf = bytes => decode(bytes) ?? show(bytes);

/**
 * A type that is a message in protobuf.
 * @param {number} count How many fields it has.
 * @param {(...fields: WireField[]) => Node | null} read Gets them in the order of their numbers.
 * @returns {Scalar}
 */
const fromMessage = (count, read) => ({
  wire: wires.bytes,
  read: ({ bytes }) => {
    const fields = fieldsIn(bytes);
    return fields.some(field => field.number > count) ? null : read(...Array.from({ length: count }, (_, i) => fieldOf(fields, i + 1)));
  },
});

/**
 * @param {(nanoseconds: bigint) => string} fractionOf
 * @returns {Scalar}
 */
function time(fractionOf) {
  const { wire, read } = fromMessage(2, (seconds, nanoseconds) => {
    const date = new Date(Number(seconds.integer) * 1000);
    return Number.isNaN(date.getTime()) ? null : textNode(date.toISOString().replace('.000', fractionOf(nanoseconds.integer)));
  });
  return { wire, read: field => field.bytes === '' ? literalNode(null) : read(field) };
}

/**
 * A length of time as Go writes it: 1h2m0.5s.
 * @param {bigint} nanoseconds
 * @returns {string}
 */
function durationOf(nanoseconds) {
  if (nanoseconds < 0n) return '-' + durationOf(-nanoseconds);
  /** @type {(value: bigint, unit: bigint) => string} */
  const decimal = (value, unit) => `${value / unit}.${String(unit + value % unit).slice(1)}`.replace(/\.?0*$/, '');
  const [second, minute, hour] = [1_000_000_000n, 60_000_000_000n, 3_600_000_000_000n];
  if (nanoseconds === 0n) return '0s';
  if (nanoseconds < 1000n) return `${nanoseconds}ns`;
  if (nanoseconds < 1_000_000n) return `${decimal(nanoseconds, 1000n)}µs`;
  if (nanoseconds < second) return `${decimal(nanoseconds, 1_000_000n)}ms`;
  const hours = nanoseconds >= hour ? `${nanoseconds / hour}h` : '';
  const minutes = nanoseconds >= minute ? `${nanoseconds % hour / minute}m` : '';
  return `${hours}${minutes}${decimal(nanoseconds % minute, second)}s`;
}

/** @type {Record<string, Scalar>} */
export const scalars = {
  string: { wire: wires.bytes, read: ({ bytes }) => textNode(stringOf(bytes)) },
  bytes: { wire: wires.bytes, read: ({ bytes }) => textNode(btoa(bytes)) },
  bool: { wire: wires.varint, read: ({ integer }) => literalNode(integer !== 0n) },
  int: { wire: wires.varint, read: ({ integer }) => literalNode(integer) },
  double: { wire: wires.fixed64, read: ({ bytes }) => literalNode(new DataView(toArray(bytes.padEnd(8, '\0')).buffer).getFloat64(0, true)) },
  time: time(() => ''),
  microtime: time(nanoseconds => '.' + String(nanoseconds / 1000n).padStart(6, '0')),
  duration: fromMessage(1, ({ integer }) => textNode(durationOf(integer))),
  quantity: fromMessage(1, ({ bytes }) => textNode(stringOf(bytes) || '0')),
  intorstring: fromMessage(3, (type, number, text) => type.integer === 1n ? textNode(stringOf(text.bytes)) : literalNode(number.integer)),
  json: fromMessage(1, ({ bytes }) => parse(decode(bytes || 'null') ?? '')),
};
