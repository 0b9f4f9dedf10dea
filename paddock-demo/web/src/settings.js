// What a run is to be, and how it is written behind the # of a link. Pure functions.

export const DEFAULTS = {
  experiment: 'unprotected',
  topology: 'standalone',
  processes: 4,
  callers: 50,
  loadMillis: 200,
  leaseMillis: 150,
  sourceConnections: 0,
  strategy: 'paddock',
  release: 'token',
  waiting: 'wait',
  fault: 'none',
};

export const CHOICES = {
  topology: { standalone: 'one server', replicas: 'with 2 replicas', sentinel: 'Sentinel group', cluster: 'cluster of 6' },
  strategy: {
    unprotected: 'no protection',
    'in-process': 'once per process',
    'check-then-set': 'lock: EXISTS, SET',
    recipe: 'lock: SET NX PX',
    lock: 'lock only, no cache',
    paddock: 'Paddock',
  },
  release: { del: 'DEL', token: 'compare token, DEL' },
  waiting: { wait: 'wait for the load', stale: 'take a stale value', 'give-up': 'give up after a lease' },
  fault: {
    none: 'none',
    kill: 'kill the loader',
    pause: 'pause the loader',
    invalidate: 'invalidate in mid-load',
    failover: 'kill the master',
    'clock-jump': 'clock jumps 20 s',
  },
};

const KEYS = {
  experiment: '',
  topology: 't',
  processes: 'p',
  callers: 'c',
  loadMillis: 'l',
  leaseMillis: 'e',
  sourceConnections: 'n',
  strategy: 's',
  release: 'r',
  waiting: 'w',
  fault: 'f',
};

/** What the settings are called where a link has one that can't be. */
const NAMES = {
  topology: 'topology',
  processes: 'number of processes',
  callers: 'number of callers',
  loadMillis: 'load time',
  leaseMillis: 'lease',
  sourceConnections: 'number of source connections',
  waiting: 'wait policy',
};

const FREE_ONLY = ['strategy', 'release', 'waiting', 'fault'];

/** The settings of both sides as a fragment; what stands at its default is left out. */
export function toFragment(sides) {
  const parts = [];
  for (const side of ['a', 'b']) {
    const settings = sides[side];
    for (const [name, key] of Object.entries(KEYS)) {
      if (FREE_ONLY.includes(name) && settings.experiment !== 'free') continue;
      if (name === 'experiment' || settings[name] !== DEFAULTS[name]) {
        parts.push(`${key}${side}=${encodeURIComponent(settings[name])}`);
      }
    }
  }
  return parts.join('&');
}

/** On which arrangements of Redis a run can be carried out. */
export function topologiesOf(settings, experiment) {
  if (settings.experiment === 'free' && settings.fault === 'failover') return ['sentinel', 'cluster'];
  if (settings.experiment === 'free' && settings.fault === 'clock-jump') return ['standalone'];
  return experiment.topologies;
}

/**
 * Reads a fragment. What is missing stands at its default; so does what can't be, which is listed in
 * `wrong`, in words.
 */
export function fromFragment(text, defaults, experiments) {
  const values = new URLSearchParams(text.replace(/^#/, ''));
  const wrong = [];
  const known = new Set(['run']);
  const sides = {};
  for (const side of ['a', 'b']) {
    // A link omits what equals DEFAULTS, so the opening settings apply only to a side that it does not name.
    const settings = values.has(side) ? { ...DEFAULTS, experiment: defaults[side].experiment } : { ...DEFAULTS, ...defaults[side] };
    const refuse = (name, value) => wrong.push(`${NAMES[name] ?? name} “${value}” (${side.toUpperCase()})`);
    for (const [name, key] of Object.entries(KEYS)) {
      known.add(key + side);
      const value = values.get(key + side);
      if (value === null) continue;
      const possible =
        name === 'experiment'
          ? experiments.some((e) => e.name === value)
          : typeof DEFAULTS[name] === 'number'
            ? /^\d{1,6}$/.test(value)
            : Object.hasOwn(CHOICES[name], value);
      if (!possible) refuse(name, value);
      else settings[name] = typeof DEFAULTS[name] === 'number' ? Number(value) : value;
    }
    const topologies = topologiesOf(settings, experiments.find((e) => e.name === settings.experiment));
    if (!topologies.includes(settings.topology)) {
      if (values.get(KEYS.topology + side) === settings.topology) refuse('topology', `${settings.topology}” for “${settings.experiment}`);
      settings.topology = topologies[0];
    }
    sides[side] = settings;
  }
  for (const key of values.keys()) if (!known.has(key)) wrong.push(`setting “${key}”`);
  return { sides, run: values.get('run') === '1', wrong };
}

/**
 * Whether the strategy offers a choice of how to release its lock.
 * @param {{strategy: string}} settings
 * @returns {boolean}
 */
export const hasRelease = (settings) => settings.strategy === 'lock' || settings.strategy === 'recipe';

/**
 * Returns why the chosen fault and strategy cannot run together, or an empty string if they can.
 * @param {{experiment: string, strategy: string, fault: string}} settings
 * @returns {string}
 */
export function conflictOf({ experiment, strategy, fault }) {
  if (experiment !== 'free' || fault !== 'failover' || strategy === 'paddock') return '';
  return `The fault “${CHOICES.fault.failover}” needs the strategy “${CHOICES.strategy.paddock}”, because the other strategies would keep waiting for the dead server.`;
}

/**
 * Returns the shortest and the longest lease that the server accepts.
 * @param {{experiment: string, loadMillis: number}} settings
 * @returns {[min: number, max: number]}
 */
export const leaseRange = ({ experiment, loadMillis }) => (experiment === 'free' ? [50, 10000] : [Math.ceil(loadMillis / 4), Math.floor((loadMillis * 3) / 4)]);

/**
 * Returns the valid lease that is nearest to the one in the settings.
 * @param {{experiment: string, loadMillis: number, leaseMillis: number}} settings
 * @returns {number}
 */
export function fitLease(settings) {
  const [min, max] = leaseRange(settings);
  return Math.min(max, Math.max(min, settings.leaseMillis));
}

/** What the server is asked for. */
export function toPlan(settings) {
  const plan = { ...settings };
  if (settings.experiment !== 'free') {
    for (const name of FREE_ONLY) plan[name] = null;
  } else {
    if (!hasRelease(settings)) plan.release = null;
    if (settings.strategy !== 'paddock') plan.waiting = null;
  }
  return plan;
}
