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

/** What stands in for the number of Redis commands if a run has not counted them. */
export const NOT_COUNTED = 'not counted';

/** @param {Figures} of */
function figures(of) {
  /** @type {(name: Exclude<keyof Figures, 'waitMillis'>, ...label: (string | Node)[]) => HTMLElement} */
  const count = (name, ...label) => h('div', {}, h('dt', {}, ...label), h('dd', { 'data-figure': name }, of[name]?.toString() ?? h('small', {}, NOT_COUNTED)));
  /** @param {keyof Figures['waitMillis']} name */
  const wait = (name) => h('div', {}, h('dt', {}, `wait ${name} `, h('br'), 'beyond the load'), h('dd', { 'data-figure': name }, `${of.waitMillis[name]} `, h('small', {}, 'ms')));
  return h(
    'dl',
    { class: 'figures' },
    count('loads', 'loads'),
    count('mostLoadsAtOnce', 'concurrent'),
    count('staleAnswers', 'stale'),
    wait('p50'),
    wait('p99'),
    wait('max'),
    count('redisCommands', 'Redis ', h('br'), 'commands'),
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
