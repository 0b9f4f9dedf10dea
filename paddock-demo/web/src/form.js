// The form with the settings of one side.
import { titleOf } from './captions.js';
import { h, present, setUnavailable } from './dom.js';
import { applicable, experimentOf, experiments } from './experiments.js';
import { CHOICES, conflictOf, leaseRange, topologiesOf } from './settings.js';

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
    /** @param {keyof typeof LABELS} name */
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
    this.runButton = h('button', { type: 'submit', class: 'run' }, `Run ${side.toUpperCase()}`);
    this.element = h(
      'form',
      {
        class: 'settings',
        // The browser would check the hidden fields too.
        novalidate: true,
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
      this.runButton,
    );
  }

  /**
   * Fills in the settings, and hides the fields that don't apply to them.
   * @param {Settings} s
   */
  show(s) {
    const applies = applicable(s);
    for (const name of /** @type {(keyof Settings)[]} */ (Object.keys(this.controls))) {
      this.controls[name].value = `${s[name]}`;
      present(this.controls[name].closest('label')).hidden = !applies[name];
    }
    const { fault, leaseMillis, topology } = this.controls;
    fault.setCustomValidity(conflictOf(s));
    const [min, max] = leaseRange(s);
    leaseMillis.setAttribute('min', `${min}`);
    leaseMillis.setAttribute('max', `${max}`);
    const possible = topologiesOf(s, experimentOf(s));
    for (const option of topology.querySelectorAll('option')) option.disabled = !possible.includes(option.value);
  }

  /** Returns whether the visible fields are valid, and points the user to one that is not. */
  reportValidity() {
    return Object.values(this.controls).every((control) => control.closest('[hidden]') || control.reportValidity());
  }

  /**
   * Locks or unlocks the form. The keyboard focus stays in it.
   * @param {boolean} locked
   */
  lock(locked) {
    setUnavailable(this.runButton, locked);
    for (const control of Object.values(this.controls)) {
      if (control instanceof HTMLInputElement) control.readOnly = locked;
      else {
        // A list can't be read-only, so it has to give up the focus.
        if (locked && control === document.activeElement) this.runButton.focus();
        control.disabled = locked;
      }
    }
  }
}
