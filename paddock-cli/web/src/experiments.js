// The experiments that the lab offers, and which settings apply to each.
import { CHOICES, hasRelease } from './settings.js';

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
export const limitsSource = (settings) => (settings.experiment === 'free' ? settings.strategy !== 'lock' : !!experimentOf(settings).limitsSource);

/**
 * Describes the settings in one line.
 * @param {Settings} s
 * @returns {string}
 */
export function planText(s) {
  /** @type {Record<keyof CHOICES, Record<string, string>>} */
  const labels = CHOICES;
  if (!reads(s)) return 'dedicated servers';
  if (experimentOf(s).fixedSizes) return `${s.processes} processes · ${labels.topology[s.topology]}`;
  const parts = [`${s.processes} processes of ${s.callers} callers`, `load ${s.loadMillis} ms`, s.experiment === 'recipe' ? 'lock outlasts the load' : `lease ${s.leaseMillis} ms`, labels.topology[s.topology]];
  if (limitsSource(s) && s.sourceConnections) parts.push(`source connections per process: ${s.sourceConnections}`);
  if (s.experiment === 'free') {
    parts.push(labels.strategy[s.strategy]);
    if (hasRelease(s)) parts.push(`released by ${labels.release[s.release]}`);
    if (s.strategy === 'paddock') parts.push(`callers ${labels.waiting[s.waiting]}`);
    parts.push(`fault: ${labels.fault[s.fault]}`);
  }
  return parts.join(' · ');
}
