// The experiments that the lab offers, and which settings apply to each.
import { titleOf } from './captions.js';
import { CHOICES, DEFAULTS, fitLease, hasRelease } from './settings.js';

/** @typedef {typeof import('./settings.js').DEFAULTS} Settings */

/**
 * @typedef {object} Experiment
 * @property {string} name
 * @property {string} summary
 * @property {string} group
 * @property {string} workload
 * @property {string[]} topologies
 * @property {string} [workloadDescription]
 * @property {boolean} [limitsSource]
 * @property {boolean} [fixedSizes]
 */

/** @type {Experiment} */
export const FREE = {
  name: 'free',
  summary: 'any strategy, with or without a fault',
  group: 'own',
  workload: 'Your own',
  topologies: ['standalone', 'replicas', 'sentinel', 'cluster'],
};

export let experiments = [FREE];

/** @param {Experiment[]} all the list from the server, or from a saved page */
export function setExperiments(all) {
  experiments = all;
}

/** @param {{experiment: string}} settings */
export const experimentOf = (settings) => experiments.find((e) => e.name === settings.experiment) ?? experiments[0];

/**
 * Whether callers read a value. Lock experiments read none, and have their own servers and sizes.
 * @param {Settings} settings
 */
export const reads = (settings) => experimentOf(settings).group !== 'leases';

/**
 * Whether the number of source connections can be limited.
 * @param {Settings} settings
 */
const limitsSource = (settings) => (settings.experiment === 'free' ? settings.strategy !== 'lock' : !!experimentOf(settings).limitsSource);

/**
 * Says which settings have an effect on a run. The form hides the others.
 * @param {Settings} s
 * @returns {Record<keyof Settings, boolean>}
 */
export function applicable(s) {
  const free = s.experiment === 'free';
  const sized = reads(s) && !experimentOf(s).fixedSizes;
  return {
    experiment: true,
    topology: reads(s),
    processes: reads(s),
    callers: sized,
    loadMillis: sized,
    leaseMillis: sized && s.experiment !== 'recipe',
    sourceConnections: limitsSource(s),
    strategy: free,
    release: free && hasRelease(s),
    waiting: free && s.strategy === 'paddock',
    fault: free,
  };
}

/**
 * Returns the settings to run with. A hidden field may hold an invalid number, so it gets a valid one.
 * @param {Settings} settings
 * @returns {Settings}
 */
export function effective(settings) {
  const applies = applicable(settings);
  const s = { ...settings };
  for (const name of /** @type {const} */ (['processes', 'callers', 'loadMillis', 'leaseMillis', 'sourceConnections'])) {
    if (!applies[name]) s[name] = DEFAULTS[name];
  }
  if (!applies.leaseMillis) s.leaseMillis = fitLease(s);
  return s;
}

/** @type {Record<keyof typeof CHOICES, Record<string, string>>} */
const labels = CHOICES;

/**
 * Names a run: an experiment by its title, and a custom run by its strategy and fault.
 * @param {Settings} s
 * @returns {string}
 */
export function nameOf(s) {
  const applies = applicable(s);
  if (!applies.strategy) return titleOf(s.experiment);
  const parts = [labels.strategy[s.strategy]];
  if (applies.release) parts.push(`release by ${labels.release[s.release]}`);
  if (applies.waiting) parts.push(`callers ${labels.waiting[s.waiting]}`);
  return [...parts, `fault: ${labels.fault[s.fault]}`].join(' · ');
}

/**
 * Describes the settings in one line.
 * @param {Settings} s
 * @returns {string}
 */
export function planText(s) {
  if (!reads(s)) return 'dedicated servers';
  if (experimentOf(s).fixedSizes) return `${s.processes} processes · ${labels.topology[s.topology]}`;
  const parts = [`${s.processes} processes of ${s.callers} callers`, `load ${s.loadMillis} ms`, s.experiment === 'recipe' ? 'lock outlasts the load' : `lease ${s.leaseMillis} ms`, labels.topology[s.topology]];
  if (limitsSource(s) && s.sourceConnections) parts.push(`source connections per process: ${s.sourceConnections}`);
  if (s.experiment === 'free') parts.push(nameOf(s));
  return parts.join(' · ');
}
