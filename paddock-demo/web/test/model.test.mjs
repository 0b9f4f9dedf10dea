import assert from 'node:assert/strict';
import test from 'node:test';
import { RunModel, kindOf, niceWidth, pack, steps } from '../src/model.js';
import { DEFAULTS, fromFragment, toFragment, toPlan } from '../src/settings.js';

const free = { ...DEFAULTS, experiment: 'free', processes: 3, strategy: 'lock', release: 'del', fault: 'kill' };
const wait = { ...DEFAULTS, experiment: 'paddock-wait', loadMillis: 500, leaseMillis: 300 };

const all = ['standalone', 'replicas', 'sentinel', 'cluster'];
const experiments = [
  { name: 'unprotected', topologies: all },
  { name: 'paddock-wait', topologies: all },
  { name: 'redlock', topologies: ['standalone'] },
  { name: 'free', topologies: all },
];
const read = (text) => fromFragment(text, { a: DEFAULTS, b: DEFAULTS }, experiments);

test('settings written into a link come back the same', () => {
  const sides = { a: free, b: wait };
  assert.deepEqual(read(toFragment(sides)), { sides, run: false, wrong: [] });
});

test('the opening settings limit the source, and a link without the setting does not', () => {
  const opening = { a: { ...DEFAULTS, sourceConnections: 5 }, b: { ...wait, sourceConnections: 5 } };
  const open = (text) => fromFragment(text, opening, experiments).sides;
  assert.deepEqual(open(''), opening);
  assert.deepEqual(open(toFragment(opening)), opening);
  assert.equal(open('a=unprotected').a.sourceConnections, 0);
});

test('what a link has that can not be is named, and stands at its default', () => {
  const { sides, wrong } = read('a=nosuch&pa=-1&ca=many&b=free&sb=foo&fb=kill&x=1&run=1');
  assert.deepEqual(sides, { a: DEFAULTS, b: { ...DEFAULTS, experiment: 'free', fault: 'kill' } });
  assert.deepEqual(wrong, ['experiment “nosuch” (A)', 'number of processes “-1” (A)', 'number of callers “many” (A)', 'strategy “foo” (B)', 'setting “x”']);
  assert.deepEqual(read('a=%%').wrong, ['experiment “%%” (A)']);
});

test('an topology that an experiment can not have is named, one that nobody asked for is not', () => {
  assert.deepEqual(read('a=redlock&ta=cluster').wrong, ['topology “cluster” for “redlock” (A)']);
  const killed = read('a=free&fa=failover');
  assert.deepEqual([killed.sides.a.topology, killed.wrong], ['sentinel', []]);
});

test('a plan holds choices only where they mean something', () => {
  assert.deepEqual([toPlan(wait).strategy, toPlan(wait).fault], [null, null]);
  assert.deepEqual([toPlan(free).release, toPlan(free).waiting], ['del', null]);
});

test('one that begins as another ends does not overlap it', () => {
  assert.deepEqual(steps([0, 10], [10, 20]), [[0, 1], [10, 1], [20, 0]]);
});

test('bars that overlap lie in different rows', () => {
  const bars = [{ from: 0, to: 10 }, { from: 5, to: 15 }, { from: 10, to: 20 }];
  assert.equal(pack(bars), 2);
  assert.deepEqual(bars.map((b) => b.row), [0, 1, 0]);
});

test('slices are of round widths', () => {
  assert.deepEqual([0.5, 1, 3, 21].map(niceWidth), [1, 1, 5, 50]);
});

test('a fill counts as accepted only if it was stored', () => {
  const fill = (d) => kindOf({ k: 'FillEnded', d });
  assert.deepEqual(['STORED', 'STORED_LATE', 'SUPERSEDED', 'INVALIDATED', 'DISCARDED', 'UNKNOWN'].map(fill), ['accepted', 'accepted', 'refused', 'refused', 'refused', 'unknown']);
});

test('a run that begins anew forgets what came before', () => {
  const model = new RunModel(DEFAULTS);
  const load = { t: 'mark', p: 0, c: 'cell', k: 'LoadBegan', at: 2000, since: 2000, v: 1, d: null };
  model.add({ t: 'begun', at: 1000 });
  model.add(load);
  model.add({ t: 'begun', at: 5000 });
  assert.equal(model.counts().loads, 0);
  model.add({ ...load, at: 6000 });
  model.add({ ...load, k: 'Killed', at: 7000 });
  assert.deepEqual(model.loadsAtOnce(), [[1, 1], [2, 0]]);
});

const begun = { t: 'begun', at: 1000 };
const mark = (k, at, more = {}) => ({ t: 'mark', p: 0, c: 'cell', k, at, since: 0, v: 0, d: null, ...more });

test('how a run ended is told, also after it was saved', () => {
  const ends = { stopped: 'Stopped.', closed: 'The lab has ended, and this run with it.' };
  for (const [t, text] of Object.entries(ends)) {
    const model = new RunModel(DEFAULTS);
    [begun, { t }, { t: 'end' }].forEach((line) => model.add(line));
    assert.equal(model.status()[0], text);
    const saved = new RunModel(DEFAULTS);
    [...model.lines, { t: 'end' }].forEach((line) => saved.add(line));
    assert.deepEqual(saved.status(), model.status());
  }
  const failed = new RunModel(DEFAULTS);
  [{ t: 'error', text: 'why' }, { t: 'end' }].forEach((line) => failed.add(line));
  assert.deepEqual(failed.status(), ['Failed: why', 'failed']);
});

test('a run about leases has no lanes of processes', () => {
  const model = new RunModel(DEFAULTS, false);
  [begun, mark('LeaseGranted', 2000, { p: -1, c: 'first holder' })].forEach((line) => model.add(line));
  assert.deepEqual(model.lanes().map((lane) => lane.name), ['first holder']);
  assert.equal(new RunModel(DEFAULTS).lanes().length, DEFAULTS.processes);
});

test('the key of the lanes names what occurs and nothing else', () => {
  const model = new RunModel(DEFAULTS);
  [begun, mark('Asked', 2000), mark('Miss', 2100), mark('LoadBegan', 2200, { v: 1 })].forEach((line) => model.add(line));
  assert.deepEqual(model.keys(), ['load', 'waiting', 'miss']);
  [mark('LeaseGranted', 2150), mark('Killed', 3000)].forEach((line) => model.add(line));
  assert.deepEqual(model.keys(), ['load', 'failed', 'waiting', 'lease', 'expiring', 'dead', 'miss', 'killed']);
});

test('a lease that is renewed after it seemed to run out was in doubt, and is not lost', () => {
  const after = (d) => {
    const model = new RunModel(DEFAULTS);
    [begun, mark('LeaseGranted', 2000), mark('LeaseLost', 3000, { d }), mark('LeaseRenewed', 4000), mark('LeaseEnded', 5000)].forEach((line) => model.add(line));
    return [model.keys(), model.leaseList[0].lost];
  };
  assert.deepEqual(after('ran out'), [['lease', 'doubted'], 0]);
  assert.deepEqual(after('INVALIDATED'), [['lease', 'lapsed', 'lost'], 3000]);
});

test('a stalled source has signs, and is not shown as a paused process', () => {
  const model = new RunModel(DEFAULTS);
  const source = { p: -1, c: 'source' };
  [begun, mark('Paused', 2000, source), mark('SourceOverloaded', 3000), mark('Resumed', 4000, source)].forEach((line) => model.add(line));
  assert.deepEqual(model.keys(), ['overloaded', 'paused', 'resumed']);
});

test('a lease that was released unused does not last to the end of the run', () => {
  const model = new RunModel(DEFAULTS);
  [begun, mark('LeaseGranted', 2000), { t: 'row', row: { met: true } }].forEach((line) => model.add(line));
  assert.equal(model.leaseList[0].ended, 2000);
});

test('a paused holder has its lease until the pause, and loads without it afterwards', () => {
  const model = new RunModel({ ...DEFAULTS, leaseMillis: 3 });
  const paused = [mark('LeaseGranted', 2000), mark('LeaseRenewed', 3000), mark('Paused', 4000), mark('Resumed', 9000), mark('LeaseLost', 9100), mark('LeaseEnded', 9500)];
  [begun, ...paused, mark('LeaseGranted', 7000, { p: 1 })].forEach((line) => model.add(line));
  assert.deepEqual(model.barsOf(model.leaseList[0]), [
    { kind: 'lease', from: 2000, to: 4000 },
    { kind: 'expiring', from: 4000, to: 6000 },
    { kind: 'lapsed', from: 9000, to: 9500 },
  ]);
});

test('a paused holder has its lease again if it resumes in time, or once it renews the lease', () => {
  const bars = (leaseMillis) => {
    const model = new RunModel({ ...DEFAULTS, leaseMillis });
    [begun, mark('LeaseGranted', 2000), mark('Paused', 3000), mark('Resumed', 6000), mark('LeaseRenewed', 7000), mark('LeaseEnded', 9000)].forEach((line) => model.add(line));
    return model.barsOf(model.leaseList[0]).map(({ kind, from, to }) => `${kind} ${from}-${to}`);
  };
  assert.deepEqual(bars(5), ['lease 2000-3000', 'expiring 3000-6000', 'lease 6000-9000']);
  assert.deepEqual(bars(3), ['lease 2000-3000', 'expiring 3000-5000', 'lease 7000-9000']);
});

test('the two holders of a lock after a failover are both shown', () => {
  const model = new RunModel(DEFAULTS, false);
  const of = (c) => ({ p: -1, c });
  [begun, mark('LeaseGranted', 2000, of('first')), mark('LeaseGranted', 3000, of('second')), mark('WriteRefused', 4000, of('first'))].forEach((line) => model.add(line));
  assert.deepEqual(model.barsOf(model.leaseList[0]), [{ kind: 'lease', from: 2000, to: 4000 }]);
});
