// The modules that read values. They need no browser. ModuleTests runs this with "node --test".
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import table from '../../../src/Tenet.Console/Pages/kubernetes-fields.json' with { type: 'json' };
import { textOf } from '../../../src/Tenet.Console/Pages/json.js';
import { useFieldNames } from '../../../src/Tenet.Console/Pages/kubernetes.js';
import { isSecret } from '../../../src/Tenet.Console/Pages/secrets.js';
import { formsOf, piecesIn, previewOf, textsToCompare } from '../../../src/Tenet.Console/Pages/value-forms.js';
import { yamlText } from '../../../src/Tenet.Console/Pages/yaml-text.js';
import secretCases from '../Kubernetes/secret-cases.json' with { type: 'json' };

useFieldNames(table);

const anyKey = '/any';
const sample = name => fs.readFileSync(new URL(`../Kubernetes/${name}`, import.meta.url), 'latin1');
const read = (value, form = 'kubernetes', showsSecret = false) => textOf(piecesIn(anyKey, value, form, showsSecret));
const varint = number => number < 128 ? String.fromCharCode(number) : String.fromCharCode(number & 127 | 128) + varint(number >> 7);
const field = (number, bytes) => varint(number * 8 + 2) + varint(bytes.length) + bytes;
const object = (apiVersion, kind, bytes) => 'k8s\0' + field(1, field(1, apiVersion) + field(2, kind)) + field(2, field(1, field(1, 'one')) + bytes);

const password = 'correct-horse-battery';
const secrets = {
  protobuf: sample('Secret-db.pb'),
  json: sample('Secret-db.json'),
  yaml: `apiVersion: v1\nkind: Secret\nstringData:\n  password: ${password}\n`,
  'cut protobuf': sample('Secret-db.pb').slice(0, -9),
  'cut json': sample('Secret-db.json').slice(0, -9),
  'unknown field': object('v1', 'Secret', field(9, password)),
  'no name': JSON.stringify({ apiVersion: 'v1', kind: 'Secret', stringData: { password } }),
};
const traces = /correct|Y29ycmVjd|63 6f +72 +72|\/wD\+AQ/;

test('a Deployment reads as kubectl prints it', () => {
  assert.equal(read(sample('Deployment-web.pb')) + '\n', sample('Deployment-web.yaml').replace(/ {2}resourceVersion: .*\n/, ''));
});

test('managed fields have a form of their own, also in a custom resource', () => {
  for (const value of [sample('Role-reader.pb'), sample('Backup-nightly.pb')]) {
    assert.equal(formsOf(anyKey, value)[0][0], 'kubernetes');
    assert.doesNotMatch(read(value) + read(value, 'kubernetes-json'), /managedFields/);
    assert.match(read(value, 'kubernetes-managed'), /managedFields:\n {2}- apiVersion/);
  }
});

test('what the table lacks is shown by its number', () => {
  const known = object('v1', 'ConfigMap', field(90, field(1, 'new') + '\x10\x07') + field(91, 'a') + field(91, 'b') + field(4, 'no bool'));
  assert.match(read(known), /^field 4: no bool\nfield 90:\n {2}field 1: new\n {2}field 2: 7\nfield 91:\n- a\n- b\n/m);
  assert.equal(read(object('later/v9', 'Thing', field(2, '\xff\xfe'))), 'apiVersion: later/v9\nfield 2: \\xff\\xfe\nkind: Thing\nmetadata:\n  name: one');
});

test('a number keeps all 64 bits', () => {
  assert.match(read(object('apps/v1', 'ControllerRevision', '\x18' + '\xff'.repeat(8) + '\x7f')), /revision: 9223372036854775807/);
});

test('a value that is cut or changed anywhere has forms, and is compared', () => {
  const whole = sample('Role-reader.pb');
  for (let at = 1; at < whole.length; at++) {
    for (const value of [whole.slice(0, at), whole.slice(0, at) + '\xff' + whole.slice(at + 1)]) {
      const { texts } = textsToCompare(anyKey, whole, value, false);
      assert.notEqual(texts[0], texts[1]);
    }
  }
});

for (const [name, secret] of Object.entries(secrets)) {
  test(`a Secret is in no form, preview or difference until it is asked for: ${name}`, () => {
    const forms = formsOf(anyKey, secret).map(([form]) => form);
    const others = ['', 'text', sample('Role-reader.pb'), ...Object.values(secrets)];
    const differences = others.flatMap(other => [...textsToCompare(anyKey, secret, other, false).texts, ...textsToCompare(anyKey, other, secret, false).texts]);
    for (const text of [previewOf(anyKey, secret), ...[...forms, 'text', 'json', 'hex'].map(form => read(secret, form)), ...differences]) {
      assert.doesNotMatch(text, traces);
    }

    assert.match(read(secret, forms[0], true), traces);
  });
}

for (const [name, { key = anyKey, value: given }] of Object.entries(secretCases)) {
  test(`the page hides what tenetctl diff hides: ${name}`, () => {
    const value = typeof given === 'string' ? given : JSON.stringify(given);
    const everything = showsSecret => [
      previewOf(key, value),
      ...formsOf(key, value).map(([form]) => textOf(piecesIn(key, value, form, showsSecret))),
      ...textsToCompare(key, value, '', showsSecret).texts,
    ].join('\n');
    assert.equal(isSecret(key, value), value.includes('HIDDEN'));
    assert.doesNotMatch(everything(false), /HIDDEN/);
    assert.equal(everything(false).includes('SHOWN'), value.includes('SHOWN'));
    assert.equal(everything(true).includes('HIDDEN'), value.includes('HIDDEN'));
  });
}

test('a masked difference says which entry has changed', () => {
  const secret = text => object('v1', 'Secret', field(2, field(1, 'password') + field(2, text)) + field(2, field(1, 'user') + field(2, 'same')));
  const { texts } = textsToCompare(anyKey, secret('old'), secret('new'), false);
  assert.match(texts[0], /password: "\*\*\* \(before\)"\n {2}user: "\*\*\*"/);
  assert.match(texts[1], /password: "\*\*\* \(after\)"\n {2}user: "\*\*\*"/);
});

test('a decoded Secret has its texts in stringData, and other bytes in base64', () => {
  const text = read(secrets.protobuf, 'kubernetes-decoded', true);
  assert.match(text, /^data:\n {2}seed: \/wD\+AQ==\n/m);
  assert.match(text, /^stringData:\n {2}password: correct-horse-battery\n/m);
});

test('an object that refers to a Secret is none', () => {
  assert.equal(isSecret(anyKey, sample('Backup-nightly.pb')), false);
  assert.equal(previewOf(anyKey, sample('Backup-nightly.pb')), 'Backup shop/nightly');
});

test('values that read the same are compared as they are stored', () => {
  assert.deepEqual(textsToCompare(anyKey, '{"a":1}', '{ "a": 1 }', false), { form: 'text', texts: ['{"a":1}', '{ "a": 1 }'] });
});

test('YAML has quotes only where a text would read as something else', () => {
  for (const text of ['nginx:1.27', '100m', '10.0.0.1', '--port=80', 'a#b', '25%']) assert.equal(yamlText(text), text);
  for (const text of ['', '010', '1e3', '12:30', 'no', '2025-03-01', 'a: b', 'a #b', '*', '- a', 'a ']) assert.equal(yamlText(text), `"${text}"`);
  assert.equal(yamlText('a\x85\0'), '"a\\u0085\\u0000"');
});
