// Makes of a protobuf message what Kubernetes' JSON has for it.
//
// The table kubernetes-fields.json has a line for each message, with its fields as number:name:type.
//   name   empty if the field's own fields stand in its place, and = if the field stands for the whole message. Of several such, the last counts.
//          It ends with ? if JSON leaves out an empty value, and with ! if it also leaves out an empty message.
//   type   a scalar or a message, after * if it can be absent, [] for a list and {} for a map.
//          A message of another API version is named with it.
import { decode } from './bytes.js';
import { scalars, stringOf } from './kubernetes-scalars.js';
import { arrayNode, literalNode, objectNode, textNode } from './nodes.js';
import { fieldOf, fieldsIn, unpack, wires } from './protobuf.js';

/** @import { Entry, Node } from './nodes.js' */
/** @import { WireField } from './protobuf.js' */

/** @typedef {{ number: number, name: string, omits: string, shape: string, type: string }} Field */

// A message in an unknown field is recognized down to this depth.
const guessedDepthMax = 16;
const plainTypes = ['string', 'bytes', 'bool', 'int', 'double'];

/** The messages that are known. */
export class Schema {
  #lines;
  /** @type {Map<string, Field[]>} */
  #fields = new Map();

  /** @param {Record<string, string>} messages */
  constructor(messages) {
    this.#lines = new Map(Object.entries(messages));
  }

  /**
   * The entries of an object. Of an unknown kind, only the metadata has names.
   * @param {string} apiVersion
   * @param {string} kind
   * @param {string} bytes
   */
  read(apiVersion, kind, bytes) {
    const metadata = { number: 1, name: 'metadata', omits: '', shape: '*', type: 'meta.k8s.io/v1.ObjectMeta' };
    const type = `${apiVersion}.${kind}`;
    return this.#entriesOf(this.#lines.has(type) ? this.#fieldsOf(type) : [metadata], bytes);
  }

  /** @param {string} message */
  #fieldsOf(message) {
    const version = message.slice(0, message.lastIndexOf('.'));
    const fields = this.#fields.get(message) ?? [...(this.#lines.get(message) ?? '').matchAll(/(\d+):([^:?!]*)([?!]?):(\*|\[\]|\{\}|)(\S+)/g)]
      .map(([, number, name, omits, shape, type]) => {
        const isWhole = type in scalars || type.includes('.');
        return { number: Number(number), name, omits, shape, type: isWhole ? type : `${version}.${type}` };
      });
    this.#fields.set(message, fields);
    return fields;
  }

  /**
   * @param {Field[]} fields
   * @param {string} bytes
   * @returns {Entry[]}
   */
  #entriesOf(fields, bytes) {
    const found = byNumber(fieldsIn(bytes));
    /** @type {Entry[]} */
    const entries = [];
    for (const field of fields) {
      const values = fitting(field, found.get(field.number) ?? []);
      if (!values) continue;
      found.delete(field.number);
      if (isLeftOut(field, values)) continue;
      const node = this.#nodeOf(field, values);
      if (field.name === '') entries.push(...node.entries ?? []);
      else entries.push([field.name, node]);
    }

    return entries.concat(numbered(found, 0));
  }

  /**
   * @param {Field} field
   * @param {WireField[]} values
   * @returns {Node}
   */
  #nodeOf({ number, shape, type }, values) {
    if (shape !== '' && values.length === 0) return literalNode(null);
    if (shape === '[]') return arrayNode(values.map(value => this.#valueOf(type, value)));
    if (shape !== '{}') return this.#valueOf(type, fieldOf(values, number));
    return objectNode(values.map(({ bytes }) => {
      const pair = fieldsIn(bytes);
      return [stringOf(fieldOf(pair, 1).bytes), this.#valueOf(type, fieldOf(pair, 2))];
    }));
  }

  /**
   * @param {string} type
   * @param {WireField} value
   * @returns {Node}
   */
  #valueOf(type, value) {
    if (type in scalars) return scalars[type].read(value) ?? guess(value, 0);
    const entries = this.#entriesOf(this.#fieldsOf(type), value.bytes);
    const isOneField = entries.length > 0 && entries.every(([name]) => name === '=');
    return isOneField ? entries[entries.length - 1][1] : objectNode(entries);
  }
}

/** @param {WireField[]} fields */
function byNumber(fields) {
  /** @type {Map<number, WireField[]>} */
  const groups = new Map();
  for (const field of fields) {
    if (!groups.has(field.number)) groups.set(field.number, []);
    groups.get(field.number)?.push(field);
  }

  return groups;
}

/**
 * The values of a field, or null if they are not what the table says.
 * @param {Field} field
 * @param {WireField[]} values
 */
function fitting({ shape, type }, values) {
  const wire = shape === '{}' ? wires.bytes : scalars[type]?.wire ?? wires.bytes;
  const mayBePacked = shape === '[]' && wire === wires.varint;
  const all = values.flatMap(value => mayBePacked && value.wire === wires.bytes ? unpack(value) : [value]);
  const mayRepeat = shape === '[]' || shape === '{}';
  return all.every(value => value.wire === wire) && (mayRepeat || all.length <= 1) ? all : null;
}

/**
 * Go's rules for omitempty and omitzero.
 * @param {Field} field
 * @param {WireField[]} values
 */
function isLeftOut({ omits, shape, type }, values) {
  if (omits === '') return false;
  if (shape !== '') return values.length === 0;
  const isZero = values.every(value => value.integer === 0n && value.bytes === '');
  return isZero && (omits === '!' || plainTypes.includes(type));
}

/**
 * @param {Map<number, WireField[]>} fields
 * @param {number} depth
 * @returns {Entry[]}
 */
function numbered(fields, depth) {
  return [...fields].map(([number, values]) => {
    const nodes = values.map(value => guess(value, depth));
    return [`field ${number}`, nodes.length === 1 ? nodes[0] : arrayNode(nodes)];
  });
}

/**
 * What an unknown field holds: a number, a text, a message if it reads as one, or else bytes.
 * @param {WireField} value
 * @param {number} depth
 * @returns {Node}
 */
function guess({ wire, integer, bytes }, depth) {
  if (wire === wires.varint) return literalNode(integer);
  const text = decode(bytes);
  // A message often begins with the byte of a line end.
  if (text !== null && !/^\n|[\x00-\x08\x0b-\x1f]/.test(text)) return textNode(text);
  try {
    if (wire === wires.bytes && depth < guessedDepthMax) return objectNode(numbered(byNumber(fieldsIn(bytes)), depth + 1));
  } catch {
    // It is no message.
  }

  return textNode(stringOf(bytes));
}
