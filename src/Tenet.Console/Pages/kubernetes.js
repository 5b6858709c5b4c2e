// Kubernetes stores its built-in kinds as protobuf: "k8s\0", then an envelope with apiVersion, kind and the object. The names of fields are not in the data.
// It stores custom resources as JSON.
import { decode } from './bytes.js';
import { parse } from './json.js';
import { Schema } from './kubernetes-protobuf.js';
import { stringOf } from './kubernetes-scalars.js';
import { mapEntries, objectNode, sorted, textNode } from './nodes.js';
import { fieldOf, fieldsIn } from './protobuf.js';

/** @import { Node } from './nodes.js' */

const magic = 'k8s\0';

let schema = new Schema({});
let hasNames = false;
/** @type {Promise<void> | null} */
let loading = null;

/** @param {{ messages: Record<string, string> }} table The content of kubernetes-fields.json. */
export function useFieldNames({ messages }) {
  schema = new Schema(messages);
  hasNames = true;
}

/** Loads the names of fields. Until that has succeeded, fields are read by their numbers. It never rejects, and the next call tries again. */
export function loadFieldNames() {
  loading ??= fetch(new URL('kubernetes-fields.json', import.meta.url), { signal: AbortSignal.timeout(20_000) })
    .then(response => response.json()).then(useFieldNames).catch(() => { loading = null; });
  return loading;
}

/**
 * Whether a value needs the names of fields, and they are not loaded.
 * @param {string} value
 */
export const lacksFieldNames = value => !hasNames && value.startsWith(magic);

/**
 * The provider and the name of the key with which the API server has encrypted a value, or null if it has not.
 * @param {string} value
 */
export function encryptionOf(value) {
  const found = /^k8s:enc:(\w+):(v\d+):([\x20-\x39\x3b-\x7e]{1,200}):/.exec(value);
  return found && { provider: found[1] === 'kms' ? `KMS ${found[2]}` : found[1], key: found[3] };
}

/** @param {string} value */
function envelopeOf(value) {
  const envelope = fieldsIn(value.slice(magic.length));
  const type = fieldsIn(fieldOf(envelope, 1).bytes);
  return { apiVersion: stringOf(fieldOf(type, 1).bytes), kind: stringOf(fieldOf(type, 2).bytes), bytes: fieldOf(envelope, 2).bytes };
}

/**
 * @typedef {object} Identity
 * @property {string} kind
 * @property {string} name With the namespace and a slash before it, if there is one.
 * @property {boolean} hasManagedFields
 */

/**
 * What object a value is, or null if it is none. This needs no names of fields.
 * @param {string} value
 * @returns {Identity | null}
 */
export function identityOf(value) {
  try {
    const identity = value.startsWith(magic) ? identityOfProtobuf(value) : identityOfJson(value);
    return identity?.kind ? identity : null;
  } catch {
    return null;
  }
}

/** @type {(...parts: (string | undefined)[]) => string} */
const pathOf = (...parts) => parts.filter(Boolean).join('/');

/** @param {string} value */
function identityOfProtobuf(value) {
  const { kind, bytes } = envelopeOf(value);
  const metadata = fieldsIn(fieldOf(fieldsIn(bytes), 1).bytes);
  const name = pathOf(stringOf(fieldOf(metadata, 3).bytes), stringOf(fieldOf(metadata, 1).bytes));
  return { kind, name, hasManagedFields: fieldOf(metadata, 17).bytes !== '' };
}

/** @param {string} value */
function identityOfJson(value) {
  if (!/^\s*\{/.test(value) || !value.includes('"apiVersion"')) return null;
  const { apiVersion, kind, metadata } = JSON.parse(decode(value) ?? '');
  const isObject = [apiVersion, kind, metadata?.name].every(one => typeof one === 'string');
  return isObject ? { kind, name: pathOf(metadata.namespace, metadata.name), hasManagedFields: 'managedFields' in metadata } : null;
}

/**
 * The object that a value holds, with its names in kubectl's order. Throws if the value is damaged.
 * @param {string} value
 * @returns {Node}
 */
export function readKubernetes(value) {
  if (!value.startsWith(magic)) return sorted(parse(decode(value)));
  const { apiVersion, kind, bytes } = envelopeOf(value);
  return sorted(objectNode([['apiVersion', textNode(apiVersion)], ['kind', textNode(kind)], ...schema.read(apiVersion, kind, bytes)]));
}

/**
 * What programs note of each other's changes is longer than the rest, so kubectl hides it.
 * @param {Node} object
 */
export const withoutManagedFields = object =>
  mapEntries(object, (name, child) => name === 'metadata' ? mapEntries(child, (field, node) => field === 'managedFields' ? null : node) : child);
