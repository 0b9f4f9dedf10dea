import assert from 'node:assert/strict';
import test from 'node:test';
import { CAPTIONS, captionOf } from '../src/captions.js';

const experiments = [
  { name: 'unprotected', workload: 'Cache stampede', workloadDescription: 'One key expires.' },
  { name: 'token-release', workload: 'Lock contention', workloadDescription: 'Callers ask for one lock.' },
  { name: 'paddock-killed', workload: 'Faults', workloadDescription: 'A fault is injected.' },
  { name: 'free', workload: 'Your own' },
];

/** @param {string} experiment */
const caption = (experiment, strategy = 'paddock') => captionOf({ experiment, strategy }, experiments);

test('every caption consists of sentences', () => {
  for (const { setup, outcome } of Object.values(CAPTIONS)) {
    assert.match(setup, /^[A-Z].*\.$/);
    assert.match(outcome, /^[A-Z].*\.$/);
  }
});

test('a caption starts with its workload, unless that adds nothing', () => {
  assert.match(caption('unprotected').setup, /^One key expires\. Nothing protects/);
  assert.deepEqual(caption('paddock-killed'), CAPTIONS['paddock-killed']);
  assert.deepEqual(caption('free'), CAPTIONS.free);
});

test('only a free run of a bare lock gets the caption of lock contention', () => {
  assert.match(caption('free', 'lock').setup, /^Callers ask for one lock\./);
  assert.match(caption('free', 'lock').outcome, /overlap/);
  assert.deepEqual(caption('unprotected', 'lock'), caption('unprotected'));
});
