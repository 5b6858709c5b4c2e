// Compares what the console reads in each NAME.pb of a directory with Kubernetes' own NAME.json, and prints "N objects of N kinds are equal".
//   usage: node kubernetes-pairs.mjs DIRECTORY
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import table from '../../../src/Tenet.Console/Pages/kubernetes-fields.json' with { type: 'json' };
import { textOf, toJson } from '../../../src/Tenet.Console/Pages/json.js';
import { readKubernetes, useFieldNames } from '../../../src/Tenet.Console/Pages/kubernetes.js';

useFieldNames(table);
const directory = process.argv[2];
const kinds = [];
for (const name of fs.readdirSync(directory).filter(file => file.endsWith('.pb'))) {
  const file = path.join(directory, name);
  const expected = JSON.parse(fs.readFileSync(file.replace(/pb$/, 'json'), 'utf8'));
  // Kubernetes has such pairs also for what it only sends, and never stores.
  if (!expected.metadata?.name) continue;
  const actual = JSON.parse(textOf(toJson(readKubernetes(fs.readFileSync(file, 'latin1')))));
  // The API server adds the key's revision when it reads an object.
  if (!actual.metadata.resourceVersion) delete expected.metadata.resourceVersion;
  try {
    assert.deepEqual(actual, expected);
    kinds.push(`${expected.apiVersion} ${expected.kind}`);
  } catch (failure) {
    console.error(`${name}: ${failure.message}`);
    process.exitCode = 1;
  }
}

console.log(`${kinds.length} objects of ${new Set(kinds).size} kinds are equal`);
