// Damaged values for the page's readers. The seed decides all cases: FUZZ_SEED=7 FUZZ_CASES=100000 node --test fuzz.test.mjs
import assert from 'node:assert/strict';
import fs from 'node:fs';
import process from 'node:process';
import { test } from 'node:test';
import table from '../../../src/Tenet.Console/Pages/kubernetes-fields.json' with { type: 'json' };
import { compactJson, formatJson, whyNoJson } from '../../../src/Tenet.Console/Pages/json-layout.js';
import { parse, textOf, toJson } from '../../../src/Tenet.Console/Pages/json.js';
import { useFieldNames } from '../../../src/Tenet.Console/Pages/kubernetes.js';
import { formsOf, piecesIn, previewOf, textsToCompare } from '../../../src/Tenet.Console/Pages/value-forms.js';

useFieldNames(table);

const cases = Number(process.env.FUZZ_CASES ?? 300);
const folder = new URL('../Kubernetes/', import.meta.url);
const objects = fs.readdirSync(folder).filter(name => /^[A-Z].*\.(pb|json)$/.test(name)).sort().map(name => fs.readFileSync(new URL(name, folder), 'latin1'));
const texts = ['{"a": [1, -2.5e3, true, null, {}], "b\\n": "\\u00fc\\"", "c": {"d": []}}\n', '[[],[["x"]],0]'];
const insertions = ['', '"', '\\', '\\ud800', '{', '[', ']', '}', ',', ':', ' ', 'null', '0', '__proto__', '\0', '\xff\xff\xff\xff\x0f', '['.repeat(5000)];

/** Checks each damaged value. A failure names its bytes. */
function fuzz(samples, check) {
  let state = Number(process.env.FUZZ_SEED ?? 1);
  const below = end => (state = state * 48271 % 0x7fffffff) % end;
  for (let i = 0; i < cases; i++) {
    const sample = samples[below(samples.length)];
    let value = sample;
    for (let changes = 1 + below(3); changes > 0; changes--) {
      const at = below(value.length + 1);
      const [added, removed] = below(2) ? [String.fromCharCode(below(256)), 1] : [insertions[below(insertions.length)], below(8)];
      value = value.slice(0, at) + added + value.slice(at + removed);
    }

    assert.doesNotThrow(() => check(value, sample), `case ${i}, in base64: ${btoa(value)}`);
  }
}

test('any value can be listed, compared, and shown in each plain form that is offered', () => fuzz([...objects, ...texts], (value, sample) => {
  assert.ok(previewOf('/any', value).length <= 300);
  const [before, after] = textsToCompare('/any', sample, value, true).texts;
  assert.equal(before === after, sample === value);
  for (const [form] of formsOf('/any', value).filter(([name]) => !name.startsWith('kubernetes'))) piecesIn('/any', value, form, true);
}));

test('JSON means the same after it was read or laid out', () => fuzz(texts, text => {
  const node = parse(text);
  if (whyNoJson(text)) assert.equal(node, null);
  else for (const written of [textOf(toJson(node)), formatJson(text), compactJson(text)]) assert.deepEqual(JSON.parse(written), JSON.parse(text));
}));
