// What the page says about each experiment. The server's summaries are fragments for the demo's table.

/**
 * @typedef {object} Caption
 * @property {string} setup what the experiment does
 * @property {string} outcome what a run should show, whatever its sizes
 */

/**
 * Each experiment also has a title, and words for a run that went as expected: `problem` if the
 * experiment shows what goes wrong, or else `success`. `{loads}` stands for the number of loads.
 * A custom run is held to a rule that it may well break, so it has words for that too: `failure`.
 * @type {Record<string, Caption & {title: string, problem?: string, success?: string, failure?: string}>}
 */
export const CAPTIONS = {
  unprotected: {
    title: 'No protection',
    setup: 'Nothing protects the cache, so each caller that misses queries the source itself.',
    outcome: 'You should see a cache stampede, with about as many loads as there are callers.',
    problem: '{loads}: a stampede',
  },
  'in-process': {
    title: 'A lock in each process',
    setup: 'The callers in each process share one load, but the processes do not coordinate.',
    outcome: 'You should see one load in each process.',
    problem: '{loads}: one in each process',
  },
  'check-then-set': {
    title: 'Lock by EXISTS, then SET',
    setup: 'A hand-written lock is checked with EXISTS and then taken with SET.',
    outcome: 'You should see more than one load, because several callers pass the check before any of them has set the lock.',
    problem: '{loads}: the lock let several in',
  },
  'setnx-then-expire': {
    title: 'Crash before EXPIRE',
    setup: 'A process takes a hand-written lock with SETNX, and is killed before it can send EXPIRE.',
    outcome: 'The lock never expires, so no caller should get a value.',
    problem: 'The lock is stuck: nobody got a value',
  },
  recipe: {
    title: 'A correct Redis lock',
    setup: 'One caller loads under a correct hand-written lock (SET NX PX), while the others poll.',
    outcome: 'You should see one load, because the lock lasts longer than the load does.',
    success: '{loads}: no stampede',
  },
  'recipe-short-lock': {
    title: 'A lock that is too short',
    setup: 'The hand-written lock is shorter than the load, and is released with a plain DEL.',
    outcome: 'You should see more than one load, because the lock expires during the first.',
    problem: '{loads}: the lock expired too soon',
  },
  'plain-del': {
    title: 'Release by plain DEL',
    setup: 'Here, the lock expires during the load, and is then released with a plain DEL.',
    outcome: 'You should see loads pile up, because each late DEL frees the lock of another holder.',
    problem: '{loads}: holders freed each other’s lock',
  },
  'token-release': {
    title: 'Release by owner only',
    setup: 'Here, the lock expires during the load, and a holder deletes it only if it still owns it.',
    outcome: 'Loads still overlap, but at most one should start each time the lock expires.',
    problem: '{loads}: the lock expired under its holders',
  },
  'paddock-wait': {
    title: 'Paddock: callers wait',
    setup: 'Paddock lets one caller load the value, while the others wait for its result.',
    outcome: 'You should see one load for all callers. Paddock renews its lease, the permission to load, until it ends.',
    success: '{loads}: no stampede',
  },
  'paddock-stale': {
    title: 'Paddock: stale values',
    setup: 'Paddock serves the expired value while it loads a new one.',
    outcome: 'You should see one load, and no caller should wait for it.',
    success: '{loads}: no stampede, and nobody waited',
  },
  'paddock-killed': {
    title: 'The loader is killed',
    setup: 'The process that is loading the key is killed while the others wait for it.',
    outcome: 'You should see a second load start when the lease expires. It answers every surviving caller.',
    success: '{loads}: another process took over',
  },
  'paddock-paused': {
    title: 'The loader is paused',
    setup: 'The process that is loading the key is paused until another has taken over, and then resumes.',
    outcome: 'You should see two rounds. The late result is rejected when a newer value has been stored, and accepted when it arrives first.',
    success: 'The newest value was kept',
  },
  'paddock-invalidated': {
    title: 'Invalidated during a load',
    setup: 'The key is invalidated during its load, once with Paddock and once with hand-written caching that uses DEL.',
    outcome: 'Paddock should reject the outdated result and load again, while the hand-written cache serves the old value.',
    success: 'Paddock served no outdated value',
  },
  'paddock-churn': {
    title: 'Constant invalidations',
    setup: 'The key is invalidated again and again, faster than it can be loaded.',
    outcome: 'No result should be stored, and no caller that arrives after an invalidation should get a value from before it.',
    success: 'No outdated value was served',
  },
  'paddock-failing': {
    title: 'The source fails',
    setup: 'The source fails for a while, once with an empty cache and once with a stale value in it.',
    outcome: 'Every caller should get the stale value or a clear error. Paddock pauses between loads, and serves fresh values once the source recovers.',
    success: 'Loads backed off, then recovered',
  },
  'paddock-migrated': {
    title: 'The cluster slot moves',
    setup: 'The cluster slot of the key moves to another master during the load.',
    outcome: 'You should see one load for all callers, whose result is stored on the new master.',
    success: '{loads}: stored on the new master',
  },
  'paddock-failover': {
    title: 'Failover during a load',
    setup: 'The Redis primary that holds the key is killed during the load, and a replica takes over.',
    outcome: 'Every caller should get an answer. Each process runs one load at a time during the outage, and afterwards they all share their loads again.',
    success: 'Every caller got an answer',
  },
  failover: {
    title: 'Failover with a held lock',
    setup: 'The Redis primary dies before a lock has reached its replica, which then takes over.',
    outcome: 'You should see two holders of one lock. A late write by the first is rejected where its fencing token is checked, and accepted where it is not.',
    problem: 'Two holders: only fencing saved the data',
  },
  redlock: {
    title: 'Redlock loses servers',
    setup: 'Two of five Redlock servers die while a lock is held, and then a third one dies.',
    outcome: 'Three servers should keep the lock alive and refuse other clients. With two left, nobody can acquire it.',
    success: 'The lock held while a majority lived',
  },
  'early-refresh-control': {
    title: 'Without early refresh',
    setup: 'Paddock runs without early refresh, for comparison.',
    outcome: 'You should see callers wait for one load each time the key expires.',
    problem: 'Callers waited at each expiry',
  },
  'early-refresh': {
    title: 'With early refresh',
    setup: 'Paddock reloads the key in the background before it expires.',
    outcome: 'You should see one load at a time. No read should miss, so nobody waits.',
    success: 'Nobody waited for a load',
  },
  'overload-control': {
    title: 'Overload without Paddock',
    setup: 'The callers read without Paddock, for comparison.',
    outcome: 'The source should stay overloaded after the stall, so that every query times out.',
    problem: 'The source stayed overloaded',
  },
  overload: {
    title: 'Overload with Paddock',
    setup:
      'The callers read through Paddock’s CacheAside, with its default settings. ' +
      'Queries peak higher than without Paddock, because the first callers wait for one load and its retry, and then give up together and each send a query. ' +
      'Once Paddock has detected the overload, callers share one load again.',
    outcome: 'The source should recover after the stall, and reads should succeed from then on.',
    success: 'The source recovered',
  },
  'cold-start-control': {
    title: 'A limit in each process',
    setup: 'This is the control, in which each process limits only its own loads.',
    outcome: 'Together, the processes should run more concurrent loads than the limit.',
    problem: 'Together, the loads exceeded the limit',
  },
  'cold-start': {
    title: 'One limit for all processes',
    setup: 'Here, all processes share one load limit.',
    outcome: 'The concurrent loads should stay within the limit, and every process should get a share.',
    success: 'The limit held',
  },
  'cold-start-killed': {
    title: 'One limit, and a crash',
    setup: 'The first loads hang, and the process with the largest share of the limit is killed.',
    outcome: 'The other processes should take over its share, without exceeding the limit.',
    success: 'The limit held after the crash',
  },
  free: {
    title: 'Choose your own',
    setup: 'Choose how the callers read one key, and which fault happens during its load.',
    outcome: 'The run passes if one load gives every surviving caller a value, and nobody gets one that was already invalidated. A fault may cost extra loads.',
    success: '{loads}: the run passed',
    failure: 'The run did not pass',
  },
};

/** @type {Caption} */
const FREE_LOCK = {
  setup: 'Choose how the lock is released, and which fault happens during a load.',
  outcome: 'The run passes if no two loads overlap.',
};

/**
 * Why a custom run with this strategy or wait policy is likely not to pass.
 * @type {Record<string, string>}
 */
const WARNINGS = {
  unprotected: 'Without protection it should not pass, because each caller that misses loads.',
  'in-process': 'Without a fault it should not pass, because each process loads.',
  'check-then-set': 'It should not pass, because several callers take this lock at the same time.',
  recipe: 'If the lock expires during the load, another caller loads too. After an invalidation during the load, callers get the old value.',
  lock: 'If the lock expires during the load, two loads overlap.',
  'give-up': 'A caller that waits longer than the lease gets no value, and then the run does not pass.',
};

/** The names of the two halves of a run that repeats Paddock's part with a hand-written cache. */
export const HALVES = { paddock: 'Paddock', handWritten: 'Hand-written' };

/** Workloads whose description would only repeat the captions of their experiments. */
const SELF_EXPLANATORY = ['Faults', 'Distributed locks'];

/** @param {string} experiment its identifier */
export const titleOf = (experiment) => CAPTIONS[experiment].title;

/**
 * Says in a few words how a run ended. A problem is not `good`, even if it was expected.
 * @param {{name: string, loads: number, met: boolean, coldStart?: {missedTarget: ?string}}} row
 * @returns {{text: string, good: boolean}}
 */
export function headline(row) {
  const { problem, success, failure = 'Not as expected' } = CAPTIONS[row.name];
  if (!row.met) return { text: `✗ ${failure}`, good: false };
  const text = `${problem ?? success}`.replace('{loads}', row.loads === 1 ? '1 load' : `${row.loads} loads`);
  return { text: row.coldStart?.missedTarget ? `${text}; timing target missed` : text, good: !problem };
}

/**
 * Returns the caption for some settings, introduced by their workload.
 * @param {{experiment: string, strategy: string, waiting?: string}} settings
 * @param {{name: string, workload: string, workloadDescription?: string}[]} experiments
 * @returns {Caption}
 */
export function captionOf(settings, experiments) {
  // A free run of a bare lock has the workload of token-release, not that of the other strategies.
  const bareLock = settings.experiment === 'free' && settings.strategy === 'lock';
  const { setup, outcome: rule } = bareLock ? FREE_LOCK : CAPTIONS[settings.experiment];
  const warning = settings.experiment === 'free' && WARNINGS[settings.strategy === 'paddock' ? `${settings.waiting}` : settings.strategy];
  const outcome = warning ? `${rule} ${warning}` : rule;
  const experiment = experiments.find((e) => e.name === (bareLock ? 'token-release' : settings.experiment));
  if (!experiment?.workloadDescription || SELF_EXPLANATORY.includes(experiment.workload)) return { setup, outcome };
  return { setup: `${experiment.workloadDescription} ${setup}`, outcome };
}
