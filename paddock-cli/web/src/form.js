// The form with the settings of one side.
import { titleOf } from './captions.js';
import { h, present } from './dom.js';
import { experimentOf, experiments, limitsSource, reads } from './experiments.js';
import { CHOICES, hasRelease, topologiesOf } from './settings.js';

/** @import { Settings } from './experiments.js' */

const LABELS = { topology: 'Redis', strategy: 'Strategy', release: 'Release by', waiting: 'Callers', fault: 'Fault' };

/** @type {Record<string, [label: string, min: number, max: number, step: number]>} */
const NUMBERS = {
  processes: ['Processes', 2, 8, 1],
  callers: ['Callers each', 5, 200, 5],
  loadMillis: ['Load, ms', 100, 5000, 50],
  leaseMillis: ['Lease, ms', 25, 10000, 25],
  sourceConnections: ['Source connections each (0: no limit)', 0, 200, 1],
};

export class SettingsForm {
  /**
   * @param {string} side "a" or "b"
   * @param {(name: string, value: string | number) => void} onChange
   * @param {() => void} onRun
   */
  constructor(side, onChange, onRun) {
    /** @type {Record<string, HTMLInputElement | HTMLSelectElement>} */
    this.controls = {};
    /** @param {keyof LABELS} name */
    const select = (name) => {
      const control = h('select', { id: `${name}-${side}`, onchange: () => onChange(name, control.value) });
      for (const [value, label] of Object.entries(CHOICES[name])) control.append(h('option', { value }, label));
      this.controls[name] = control;
      return h('label', { class: 'field', 'data-field': name }, h('span', {}, LABELS[name]), control);
    };
    const experiment = h('select', { id: `experiment-${side}`, onchange: () => onChange('experiment', experiment.value) });
    for (const label of new Set(experiments.map((e) => e.workload))) {
      const options = experiments.filter((e) => e.workload === label);
      if (options.length) {
        experiment.append(h('optgroup', { label }, ...options.map((e) => h('option', { value: e.name }, titleOf(e.name)))));
      }
    }
    this.controls.experiment = experiment;
    this.element = h(
      'form',
      {
        class: 'settings',
        onsubmit: (e) => {
          e.preventDefault();
          onRun();
        },
      },
      h('label', { class: 'field wide' }, h('span', {}, 'Experiment'), experiment),
      select('topology'),
      ...Object.entries(NUMBERS).map(([name, [label, min, max, step]]) => {
        const control = h('input', {
          type: 'number',
          id: `${name}-${side}`,
          min,
          max,
          step: 1,
          'data-step': step,
          required: true,
          onchange: () => onChange(name, Number(control.value)),
        });
        this.controls[name] = control;
        return h('label', { class: 'field small', 'data-field': name }, h('span', {}, label), control);
      }),
      select('strategy'),
      select('release'),
      select('waiting'),
      select('fault'),
      h('button', { type: 'submit', class: 'run' }, `Run ${side.toUpperCase()}`),
    );
  }

  /**
   * Fills in the settings, and hides the fields that don't apply to them.
   * @param {Settings} s
   */
  show(s) {
    const experiment = experimentOf(s);
    for (const [name, control] of Object.entries(this.controls)) control.value = `${s[/** @type {keyof Settings} */ (name)]}`;
    const { leaseMillis, topology } = this.controls;
    const free = s.experiment === 'free';
    leaseMillis.setAttribute('min', `${free ? 50 : Math.ceil(s.loadMillis / 4)}`);
    leaseMillis.setAttribute('max', `${free ? 10000 : Math.floor((s.loadMillis * 3) / 4)}`);
    const possible = topologiesOf(s, experiment);
    for (const option of topology.querySelectorAll('option')) option.disabled = !possible.includes(option.value);
    /** @type {(name: string, visible: boolean) => unknown} */
    const show = (name, visible) => (present(this.controls[name].closest('label')).hidden = !visible);
    show('strategy', free);
    show('release', free && hasRelease(s));
    show('waiting', free && s.strategy === 'paddock');
    show('fault', free);
    for (const name of ['topology', ...Object.keys(NUMBERS)]) show(name, reads(s));
    if (experiment.fixedSizes) for (const name of ['callers', 'loadMillis', 'leaseMillis']) show(name, false);
    if (s.experiment === 'recipe') show('leaseMillis', false);
    show('sourceConnections', limitsSource(s));
  }
}
