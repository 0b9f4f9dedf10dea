// The panel of one of the two runs that the page compares: its settings, verdict and charts.
import { HALVES, captionOf, headline, titleOf } from './captions.js';
import { AnswerChart, Lanes, SourceChart, drawKey } from './charts.js';
import { Choices } from './choices.js';
import { h, isInView, present } from './dom.js';
import { describe } from './events.js';
import { effective, experiments, planText, reads } from './experiments.js';
import { SettingsForm } from './form.js';
import { RunModel } from './model.js';
import { conflictOf } from './settings.js';
import { BARS, SIGNS } from './signs.js';
import { verdictOf } from './verdict.js';

/** @import { Settings } from './experiments.js' */
/** @import { Row } from './verdict.js' */

/**
 * @typedef {object} Page What a side needs from the page around it.
 * @property {boolean} readOnly true on a saved page, which shows the settings as text
 * @property {() => void} onRun the user has asked to run this side
 * @property {() => void} onChange a setting has changed
 * @property {() => void} onData there is something new to draw
 */

/** Where the style sheet puts one side below the other. */
const STACKED = '(max-width: 860px)';

/**
 * One entry of a chart's legend.
 * @param {string} name
 * @param {string} label
 */
function key(name, label) {
  const canvas = h('canvas', { 'data-key': name, 'aria-hidden': 'true' });
  drawKey(canvas);
  return h('span', { class: 'keyed' }, canvas, label);
}

/** @param {string} name of a bar or a sign */
const labelOf = (name) => BARS[/** @type {keyof typeof BARS} */ (name)] ?? SIGNS[/** @type {keyof typeof SIGNS} */ (name)].label;

/** @type {(name: string, title: string, keys: Node[], plot: Node) => HTMLElement} */
const chart = (name, title, keys, plot) => h('div', { class: `chart ${name}-chart` }, h('h3', {}, title), h('p', { class: 'keys' }, ...keys), plot);

/**
 * Says what a run will show, in the place where its results will appear.
 * @param {string} side "A" or "B"
 * @param {string} outcome
 * @param {boolean} loads false for the lock experiments, which have only a timeline
 */
function preview(side, outcome, loads) {
  const parts = loads
    ? [
        'A timeline of each process shows who loads and who waits.',
        'A chart counts the queries to the source, which stands in for your database.',
        'Another chart shows how long the callers waited for their answers.',
      ]
    : ['A timeline shows who holds the lock and when each server fails.'];
  return [
    h('h3', {}, `What Run ${side} will show`),
    h('p', { class: 'outcome' }, outcome),
    h('p', {}, `The run uses real ${loads ? 'JVMs and a real Redis' : 'Redis servers'}, which the lab starts on this machine. The results appear here:`),
    h('ul', {}, ...['A headline says how the run ended.', ...parts].map((part) => h('li', {}, part))),
  ];
}

export class Side {
  /**
   * @param {string} name "a" or "b"
   * @param {Settings} settings
   * @param {Page} page
   */
  constructor(name, settings, page) {
    this.name = name;
    this.settings = settings;
    this.choices = new Choices(settings);
    this.page = page;
    /** @type {RunModel | null} */
    this.model = null;

    const upper = this.name.toUpperCase();
    this.summary = h('p', { class: 'summary' });
    this.form = page.readOnly ? null : new SettingsForm(name, this.change.bind(this), page.onRun);
    // A number changes only when it loses the focus. To clear then would move the page under a click.
    this.form?.element.addEventListener('input', () => this.clear());
    this.settingsElement = this.form?.element ?? h('p', { class: 'summary plan' });
    this.status = h('p', { class: 'status', role: 'status', 'aria-live': 'polite' });
    this.recap = h('p', { hidden: true });
    this.preview = h('div', { class: 'preview', hidden: page.readOnly });
    this.verdict = h('div', { class: 'verdict', hidden: true });
    this.lanesElement = h('div', {
      class: 'plot lanes',
      tabindex: 0,
      role: 'group',
      'aria-roledescription': 'chart of lanes',
      'aria-label': `Run ${upper}: what happened in each process. Left and right arrow keys move between events.`,
    });
    this.readout = h('p', { class: 'readout', 'aria-live': 'polite' });
    this.sourceElement = h('div', { class: 'plot' });
    this.answersElement = h('div', { class: 'plot' });
    this.marksTable = h('div', { class: 'scroll' });
    this.details = h(
      'details',
      { ontoggle: () => this.fillMarks() },
      h('summary', {}, 'All events as a table'),
      this.marksTable,
    );
    this.lanesChart = chart('lanes', 'What happened in each process', [], this.lanesElement);
    this.answersChart = chart('answers', 'Callers answered, by response time', [], this.answersElement);
    this.charts = h(
      'div',
      { class: 'charts', hidden: true },
      this.lanesChart,
      this.readout,
      chart('source', 'Queries to the source', [key('load', 'started per second'), key('line', 'concurrent')], this.sourceElement),
      this.answersChart,
      this.details,
    );
    this.element = h(
      'section',
      { class: 'side', id: `side-${this.name}`, 'aria-label': `Run ${upper}` },
      h('header', { class: 'side-head' }, h('h2', {}, h('span', { class: 'letter' }, upper), h('span', { class: 'title' }), h('code', { class: 'name' })), this.status),
      this.summary,
      this.settingsElement,
      this.recap,
      this.preview,
      this.verdict,
      this.charts,
    );
    this.title = present(this.element.querySelector('.title'));
    this.identifier = present(this.element.querySelector('.name'));
    this.lanes = new Lanes(this.lanesElement, (/** @type {string} */ text) => (this.readout.textContent = text));
    this.source = new SourceChart(this.sourceElement);
    this.answers = new AnswerChart(this.answersElement);
    this.sync();
    if (!page.readOnly) this.clear();
  }

  /** Returns whether the settings are valid, and points the user to one that is not. */
  reportValidity() {
    return this.form?.reportValidity() ?? true;
  }

  /**
   * Changes one setting, adjusts those that depend on it, and clears the result of the old settings.
   * @param {string} name
   * @param {string | number} value
   */
  change(name, value) {
    Object.assign(this.settings, { [name]: value });
    this.choices.adjust(this.settings, name);
    this.clear();
    this.sync();
    this.page.onChange();
  }

  /**
   * Replaces all settings with those of a link or of an earlier run.
   * @param {Settings} settings
   */
  replaceSettings(settings) {
    Object.assign(this.settings, settings);
    this.choices = new Choices(settings);
    this.change('experiment', settings.experiment);
  }

  /** Shows the current settings. */
  sync() {
    const s = this.settings;
    const { setup, outcome } = captionOf(s, experiments);
    this.title.textContent = titleOf(s.experiment);
    this.identifier.textContent = s.experiment;
    this.summary.textContent = setup;
    this.preview.replaceChildren(...preview(this.name.toUpperCase(), outcome, reads(s)));
    if (this.form) this.form.show(s);
    else this.settingsElement.textContent = planText(s);
  }

  /**
   * Shows the preview instead of a result.
   * @param {RunModel | null} model the next run, if one is about to start
   */
  reset(model) {
    this.model = model;
    this.preview.hidden = false;
    this.verdict.hidden = true;
    this.charts.hidden = true;
    // The other side may have shared its scales with the old result.
    this.page.onData();
  }

  /** Discards the result, which belongs to other settings. */
  clear() {
    this.reset(null);
    const conflict = conflictOf(this.settings);
    if (conflict) this.say(conflict, 'failed');
    else this.say('Not run yet.');
  }

  /** Clears the panel for a new run. */
  begin() {
    this.reset(new RunModel(effective(this.settings), reads(this.settings)));
    this.say('Queued.', 'busy');
    this.readout.textContent = 'Point at a lane, or press the arrow keys in it.';
  }

  /**
   * Sets the status line.
   * @param {string} text
   * @param {string} [state] for the style sheet
   */
  say(text, state) {
    this.status.textContent = text;
    this.element.dataset.state = state ?? '';
  }

  /** Scrolls to the status line if the sides are stacked, because the form may then fill the window. */
  revealProgress() {
    if (!matchMedia(STACKED).matches) return;
    this.status.scrollIntoView();
    this.recoverFocus({ preventScroll: true });
  }

  /**
   * Moves the focus to the Run button, which is next to the status line, if it is out of view.
   * @param {FocusOptions} options
   */
  recoverFocus(options) {
    const focused = document.activeElement;
    if (focused && focused !== document.body && !isInView(focused)) this.form?.runButton.focus(options);
  }

  /**
   * Repeats the headline of the side above, which scrolls out of view when this one runs.
   * @param {Side} above
   */
  showRecapOf(above) {
    const row = this.model && above.model?.row;
    this.recap.hidden = !row;
    if (!row) return;
    const { text, good } = headline(row);
    this.recap.className = `recap ${good ? 'yes' : 'no'}`;
    this.recap.replaceChildren(`Run ${above.name.toUpperCase()}: `, h('b', {}, text));
  }

  /** Scrolls to a failure, or to the verdict unless the user has scrolled away from the status line. */
  revealOutcome() {
    const { top, bottom } = this.status.getBoundingClientRect();
    if (this.element.dataset.state === 'failed') this.status.scrollIntoView({ block: 'nearest' });
    else if (bottom > 0 && top < innerHeight) this.revealProgress();
  }

  /**
   * Adds events to the current run.
   * @param {object[]} lines
   */
  take(lines) {
    const m = present(this.model);
    for (const line of lines) m.add(line);
    const [text, state] = m.status();
    this.say(text, state);
    if (m.row) this.showVerdict(m.row);
    this.page.onData();
  }

  /** @param {Row} row */
  showVerdict(row) {
    this.verdict.replaceChildren(...verdictOf(row));
    this.preview.hidden = true;
    this.verdict.hidden = false;
  }

  /** @param {{time: number, answer: number, models: RunModel[]}} max the ends of the axes, and the runs that share them */
  draw(max) {
    if (!this.model || !this.model.end) return;
    this.preview.hidden = true;
    this.charts.hidden = false;
    this.lanes.show(this.model, max.time);
    const loads = present(this.model.loadList).length > 0;
    for (const element of [this.sourceElement, this.answersElement]) present(element.parentElement).hidden = !loads;
    present(this.lanesChart.querySelector('h3')).textContent = this.model.reads ? 'What happened in each process' : 'What happened to the lease';
    const keys = this.model.keys();
    if (`${keys}` !== this.keys) {
      this.keys = `${keys}`;
      present(this.lanesChart.querySelector('.keys')).replaceChildren(...keys.map((name) => key(name, labelOf(name))));
    }
    const halves = this.model.handWrittenAt ? Object.entries(HALVES) : [];
    present(this.answersChart.querySelector('.keys')).replaceChildren(...halves.map(([name, label]) => key(name, label)));
    if (loads) {
      this.source.show(this.model, max.time, max.models);
      this.answers.show(this.model, max.answer);
    }
    if (this.details.open) this.fillMarks();
  }

  /** Fills the table of events, if it is open. */
  fillMarks() {
    if (!this.details.open || !this.model) return;
    const m = this.model;
    const LIMIT = 500;
    const marks = [...present(m.marks)].sort((a, b) => a.at - b.at);
    this.marksTable.replaceChildren(
      h(
        'table',
        { class: 'marks' },
        h('thead', {}, h('tr', {}, ...['ms', 'where', 'what'].map((t) => h('th', { scope: 'col' }, t)))),
        h(
          'tbody',
          {},
          ...marks.slice(0, LIMIT).map((mark) => h('tr', {}, h('td', {}, m.time(mark.at).toFixed(1)), h('td', {}, present(m.laneNames).get(mark.lane)), h('td', {}, describe(mark)))),
        ),
      ),
      marks.length > LIMIT ? h('p', {}, `The first ${LIMIT} of ${marks.length}.`) : '',
    );
  }
}
