// Protobuf's wire format. Bytes are strings, as in bytes.js.

export const wires = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 };

/**
 * @typedef {object} WireField
 * @property {number} number
 * @property {number} wire
 * @property {bigint} integer The value of a varint.
 * @property {string} bytes The value of any other field.
 */

class Reader {
  #bytes;
  #at = 0;

  /** @param {string} bytes */
  constructor(bytes) {
    this.#bytes = bytes;
  }

  get isAtEnd() {
    return this.#at === this.#bytes.length;
  }

  varint() {
    let result = 0n;
    for (let shift = 0n; shift <= 63n; shift += 7n) {
      const byte = this.take(1).charCodeAt(0);
      result |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, result);
    }

    throw new Error('It has a number of more than 64 bits.');
  }

  /** @param {number} length */
  take(length) {
    if (length < 0 || length > this.#bytes.length - this.#at) throw new Error('It ends in the middle of a field.');
    this.#at += length;
    return this.#bytes.slice(this.#at - length, this.#at);
  }
}

/**
 * The fields of a message in their order. Throws if the bytes are no message.
 * @param {string} bytes
 */
export function fieldsIn(bytes) {
  /** @type {WireField[]} */
  const fields = [];
  for (const reader = new Reader(bytes); !reader.isAtEnd;) {
    const tag = Number(reader.varint());
    const field = { number: Math.floor(tag / 8), wire: tag % 8, integer: 0n, bytes: '' };
    if (field.number < 1 || !Object.values(wires).includes(field.wire)) throw new Error('It is not valid protobuf.');
    if (field.wire === wires.varint) field.integer = reader.varint();
    else if (field.wire === wires.bytes) field.bytes = reader.take(Number(reader.varint()));
    else field.bytes = reader.take(field.wire === wires.fixed64 ? 8 : 4);
    fields.push(field);
  }

  return fields;
}

/**
 * The numbers of a packed list, each as a field of its own.
 * @param {WireField} packed
 */
export function unpack({ number, bytes }) {
  /** @type {WireField[]} */
  const fields = [];
  for (const reader = new Reader(bytes); !reader.isAtEnd;) fields.push({ number, wire: wires.varint, integer: reader.varint(), bytes: '' });
  return fields;
}

/**
 * The field with a number. One that is absent is zero and empty.
 * @param {WireField[]} fields
 * @param {number} number
 * @returns {WireField}
 */
export const fieldOf = (fields, number) => fields.findLast(field => field.number === number) ?? { number, wire: wires.bytes, integer: 0n, bytes: '' };
