// The verdict of a run, with its figures.
import { HALVES, headline } from './captions.js';
import { h } from './dom.js';

/**
 * @typedef {object} Figures
 * @property {number} loads
 * @property {number} mostLoadsAtOnce
 * @property {number} staleAnswers
 * @property {{p50: number, p99: number, max: number}} waitMillis
 * @property {?number} redisCommands
 */

/** @typedef {Figures & {name: string, met: boolean, expected: string, observed: string, handWritten?: Figures}} Row */

/**
 * Whether a run has figures. A lock experiment and an aborted run report only zeros.
 * @param {Figures} row
 */
export const isMeasured = (row) => row.loads > 0 || row.waitMillis.max > 0;

/** @param {Figures} of */
function figures(of) {
  /** @type {(label: string, name: Exclude<keyof Figures, 'waitMillis'>) => HTMLElement} */
  const count = (label, name) => h('div', {}, h('dt', {}, label), h('dd', { 'data-figure': name }, `${of[name] ?? '?'}`));
  /** @param {keyof Figures['waitMillis']} name */
  const wait = (name) => h('div', {}, h('dt', {}, `wait ${name} `, h('br'), 'beyond the load'), h('dd', { 'data-figure': name }, `${of.waitMillis[name]} `, h('small', {}, 'ms')));
  return h(
    'dl',
    { class: 'figures' },
    count('loads', 'loads'),
    count('concurrent', 'mostLoadsAtOnce'),
    count('stale', 'staleAnswers'),
    wait('p50'),
    wait('p99'),
    wait('max'),
    count('Redis cmds', 'redisCommands'),
  );
}

/**
 * @param {Row} row
 * @returns {HTMLElement[]}
 */
export function verdictOf(row) {
  const { text, good } = headline(row);
  const verdict = [
    h('p', { class: good ? 'met yes' : 'met no' }, h('b', {}, text), ' ', h('span', { class: 'observed' }, row.observed)),
    h('p', { class: 'expected' }, row.name === 'free' ? 'To pass: ' : 'Expected: ', row.expected),
  ];
  if (!isMeasured(row)) return verdict;
  if (!row.handWritten) return [...verdict, figures(row)];
  return [...verdict, h('h3', {}, HALVES.paddock), figures(row), h('h3', {}, HALVES.handWritten), figures(row.handWritten)];
}
