import assert from 'node:assert/strict';
import test from 'node:test';
import { CAPTIONS, captionOf, headline, titleOf } from '../src/captions.js';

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
  assert.equal(caption('paddock-killed').setup, CAPTIONS['paddock-killed'].setup);
  assert.equal(caption('paddock-killed').outcome, CAPTIONS['paddock-killed'].outcome);
  assert.deepEqual(caption('free'), { setup: CAPTIONS.free.setup, outcome: CAPTIONS.free.outcome });
});

test('only a free run of a bare lock gets the caption of lock contention', () => {
  assert.match(caption('free', 'lock').setup, /^Callers ask for one lock\./);
  assert.match(caption('free', 'lock').outcome, /overlap/);
  assert.deepEqual(caption('unprotected', 'lock'), caption('unprotected'));
});

test('every experiment has a title of its own, and shows either a problem or a success', () => {
  const names = Object.keys(CAPTIONS);
  assert.equal(new Set(names.map(titleOf)).size, names.length);
  for (const name of names) {
    assert.match(titleOf(name), /^[A-Z].* /, name);
    assert.notEqual('problem' in CAPTIONS[name], 'success' in CAPTIONS[name], name);
    assert.match(headline({ name, loads: 2, met: true }).text, /^[A-Z2][^{}]+$/, name);
  }
});

test('an expected stampede does not look like its cure', () => {
  assert.deepEqual(headline({ name: 'unprotected', loads: 200, met: true }), { text: '200 loads: a stampede', good: false });
  assert.deepEqual(headline({ name: 'paddock-wait', loads: 1, met: true }), { text: '1 load: no stampede', good: true });
});

test('a run that missed its expectation claims no outcome', () => {
  assert.deepEqual(headline({ name: 'paddock-wait', loads: 2, met: false }), { text: '✗ Not as expected', good: false });
});

test('a missed timing target shows in the headline', () => {
  const row = { name: 'cold-start', loads: 9, coldStart: { missedTarget: '80 %' } };
  assert.equal(headline({ ...row, met: true }).text, 'The limit held; timing target missed');
  assert.equal(headline({ ...row, met: false }).text, '✗ Not as expected');
});
