import 'uplot/dist/uPlot.min.css';
import './style.css';
import { headline } from './captions.js';
import { drawKey } from './charts.js';
import { h, setUnavailable } from './dom.js';
import { FREE, experiments, nameOf, reads, setExperiments } from './experiments.js';
import { save, toHtml, toPng } from './export.js';
import { RunModel } from './model.js';
import { DEFAULTS, fromFragment, toFragment, toPlan } from './settings.js';
import { Side } from './side.js';
import { NOT_COUNTED, isMeasured } from './verdict.js';

const FIRST = {
  a: { ...DEFAULTS, experiment: 'unprotected', sourceConnections: 5 },
  b: { ...DEFAULTS, experiment: 'paddock-wait', sourceConnections: 5 },
};

const NOTHING_TO_SAVE = 'There is nothing to save. Run an experiment first.';

const embedded = document.getElementById('paddock-export');
const exported = embedded ? JSON.parse(embedded.textContent) : null;
const root = document.documentElement;
const sides = {};
const history = [];
let busy = false;
let current = null;
let stopping = false;

const newSide = (name, settings) => new Side(name, settings, { readOnly: !!exported, onRun: () => runAll([name]), onChange: saveFragment, onData: redrawSoon });

// ---------------------------------------------------------------- drawing

let redrawPlanned = false;

function redrawSoon() {
  if (redrawPlanned) return;
  redrawPlanned = true;
  setTimeout(() => {
    redrawPlanned = false;
    redraw();
  }, 80);
}

function redraw() {
  const both = Object.values(sides).filter((s) => s.model && s.model.end);
  const together = document.getElementById('same')?.checked ?? true;
  const limit = (list) => niceMax(Math.max(100, ...list));
  for (const side of both) {
    const shown = together ? both : [side];
    side.draw({
      time: limit(shown.map((s) => s.model.duration())),
      answer: limit(shown.map((s) => s.model.slowestAnswer())),
      models: shown.map((s) => s.model),
    });
  }
  sides.b.showRecapOf(sides.a);
  showWhatCanBeSaved();
}

function niceMax(v) {
  const unit = 10 ** Math.floor(Math.log10(v)) / 10;
  return Math.ceil((v * 1.02) / unit) * unit;
}

function repaint() {
  document.querySelectorAll('[data-key]').forEach(drawKey);
  for (const side of Object.values(sides)) {
    side.lanes.redraw();
    side.source.redraw();
    side.answers.redraw();
  }
}

// ---------------------------------------------------------------- running

async function runAll(names) {
  if (busy) return;
  if (!names.every((name) => sides[name].reportValidity())) return;
  clearSavingNote();
  stopping = false;
  setBusy(true);
  for (const name of names) sides[name].begin();
  let last;
  for (const name of names) {
    if (stopping) sides[name].say('Not run.');
    else {
      last = sides[name];
      await runOne(last);
    }
  }
  // In a narrow window, a button that was pinned during the run now returns to the toolbar.
  const pinned = getComputedStyle(document.activeElement).position === 'fixed';
  setBusy(false);
  if (pinned) last.recoverFocus({ preventScroll: !stopping });
}

async function runOne(side) {
  side.revealProgress();
  try {
    const response = await fetch('api/runs', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(toPlan(side.model.settings)),
    });
    const answer = await response.json();
    if (!response.ok) {
      side.say(`Not run. ${answer.error}`, 'failed');
      return;
    }
    side.runId = answer.id;
    current = answer.id;
    side.take([]);
    if (stopping) await cancel();
    await follow(side, answer.id);
  } catch (e) {
    side.say(`The lab does not answer: ${e.message}. Is ./paddock lab still running?`, 'failed');
  } finally {
    current = null;
    side.revealOutcome();
  }
  if (side.model.row) remember(side);
}

function follow(side, id) {
  return new Promise((resolve) => {
    const events = new EventSource(`api/runs/${id}/events`);
    let failures = 0;
    events.onmessage = (e) => {
      failures = 0;
      const lines = JSON.parse(e.data);
      side.take(lines);
      if (lines.some((l) => l.t === 'end')) {
        stopping ||= side.model.closed;
        events.close();
        redraw();
        resolve();
      }
    };
    events.onerror = async () => {
      // The browser tries again by itself; but where nobody listens any more, that is known at once.
      const gone = await fetch('api/experiments').then(
        () => false,
        () => true,
      );
      if (events.readyState !== EventSource.OPEN && (gone || ++failures > 3 || events.readyState === EventSource.CLOSED)) {
        events.close();
        side.take([{ t: 'disconnected' }]);
        stop();
        resolve();
      }
    };
  });
}

/** The request outlives the page. If it fails, the lab has ended, which `follow` reports. */
const cancel = () => fetch(`api/runs/${current}`, { method: 'DELETE', keepalive: true }).catch(() => {});

function stop() {
  stopping = true;
  setUnavailable(document.getElementById('stop'), true);
  if (current) cancel();
}

function setBusy(value) {
  busy = value;
  root.dataset.state = value ? 'busy' : 'done';
  for (const side of Object.values(sides)) side.form.lock(value);
  setUnavailable(document.getElementById('both'), value);
  showWhatCanBeSaved();
  setUnavailable(document.getElementById('stop'), !value);
}

function remember(side) {
  history.push({ side: side.name, settings: { ...side.model.settings }, row: side.model.row });
  showHistory();
}

const COLUMNS = ['', 'experiment', 'loads', 'concurrent', 'stale', 'p50', 'p99', 'max', 'Redis commands', 'expected', 'observed', 'outcome'];

function showHistory() {
  const body = document.getElementById('history');
  document.getElementById('history-section').hidden = history.length === 0;
  // Only add rows, because a link in an old one may have the focus.
  const shown = body.children.length;
  body.append(
    ...history.slice(shown).map(({ settings, row }, i) => {
      const again = h('a', { href: `#${toFragment({ a: settings, b: sides.b.settings })}`, title: 'Put these settings into A' }, nameOf(settings));
      again.addEventListener('click', (e) => {
        e.preventDefault();
        if (busy) return;
        sides.a.replaceSettings(settings);
        document.getElementById('side-a').scrollIntoView();
      });
      const { text, good } = headline(row);
      const cells = [
        [`${shown + i + 1}`, 'num'],
        [exported ? nameOf(settings) : again, 'name'],
        ...[row.loads, row.mostLoadsAtOnce, row.staleAnswers, row.waitMillis.p50, row.waitMillis.p99, row.waitMillis.max, row.redisCommands].map((value) =>
          isMeasured(row) ? [`${value ?? NOT_COUNTED}`, 'num'] : ['–', 'num none'],
        ),
        [row.expected, 'text'],
        [row.observed, 'text'],
        [text, good ? 'yes' : 'no'],
      ];
      return h('tr', {}, ...cells.map(([value, kind], column) => h('td', { class: kind, 'data-label': COLUMNS[column] }, value)));
    }),
  );
}

// ---------------------------------------------------------------- links and files

function fragment() {
  return toFragment({ a: sides.a.settings, b: sides.b.settings });
}

function saveFragment() {
  if (!exported) window.history.replaceState(null, '', `#${fragment()}`);
}

function note(text, wrong = false) {
  const element = document.getElementById('note');
  element.textContent = text;
  element.classList.toggle('wrong', wrong);
}

async function copyLink() {
  saveFragment();
  try {
    await navigator.clipboard.writeText(location.href);
    note('Link copied. After a restart, use ./paddock lab --settings, with the part after #.');
  } catch {
    note('The address of this page is the link to these settings.');
  }
}

const fileName = () => `paddock-lab-${sides.a.settings.experiment}-${sides.b.settings.experiment}`;
const exportHtml = () => toHtml(sides, history, fragment());
const hasCharts = () => Object.values(sides).some((s) => s.model?.end);

/** The files that the page saves, by their extensions. Only the HTML file has the table of verdicts. */
const FILES = {
  html: {
    hasContent: () => hasCharts() || history.length > 0,
    build: async () => new Blob([await exportHtml()], { type: 'text/html' }),
    failure: 'Not saved. An HTML file needs the lab, which does not answer. You can still save as PNG.',
  },
  png: { hasContent: hasCharts, build: () => toPng(sides), failure: 'Not saved. The browser could not draw the picture.' },
};

function showWhatCanBeSaved() {
  if (exported) return;
  for (const [id, file] of Object.entries(FILES)) setUnavailable(document.getElementById(id), busy || !file.hasContent());
}

async function saveAs(extension) {
  if (busy) return;
  const { hasContent, build, failure } = FILES[extension];
  if (!hasContent()) {
    note(NOTHING_TO_SAVE);
    return;
  }
  clearSavingNote();
  try {
    save(await build(), `${fileName()}.${extension}`);
  } catch {
    note(failure, true);
  }
}

function clearSavingNote() {
  const notes = [NOTHING_TO_SAVE, ...Object.values(FILES).map((file) => file.failure)];
  if (notes.includes(document.getElementById('note').textContent)) note('');
}

// ---------------------------------------------------------------- the page

function themeButton() {
  const names = ['auto', 'light', 'dark'];
  const button = h('button', { type: 'button', class: 'plain', id: 'theme' });
  const set = (name) => {
    if (name === 'auto') delete root.dataset.theme;
    else root.dataset.theme = name;
    button.textContent = `Theme: ${name}`;
    button.dataset.theme = name;
    repaint();
  };
  button.addEventListener('click', () => set(names[(names.indexOf(button.dataset.theme) + 1) % 3]));
  button.textContent = 'Theme: auto';
  button.dataset.theme = 'auto';
  return button;
}

function page() {
  const actions = exported
    ? [h('p', { class: 'saved' }, `Saved ${exported.savedAt}. To run it again: `, h('code', {}, `./paddock lab --settings '${exported.fragment}'`))]
    : [
        h('button', { type: 'button', id: 'both', class: 'primary', onclick: () => runAll(['a', 'b']) }, 'Run A, then B'),
        h('button', { type: 'button', id: 'stop', 'aria-disabled': 'true', onclick: stop }, 'Stop'),
        h('button', { type: 'button', onclick: copyLink }, 'Copy link'),
        ...Object.keys(FILES).map((id) => h('button', { type: 'button', id, onclick: () => saveAs(id) }, `Save as ${id.toUpperCase()}`)),
      ];
  const app = document.getElementById('app');
  app.replaceChildren(
    h(
      'header',
      { class: 'top' },
      h('h1', {}, h('span', { class: 'mark', 'aria-hidden': 'true' }), 'Paddock lab'),
      h('p', { class: 'lead' }, 'When a cached value expires, how many callers query the source? Compare two runs of the same workload.'),
      themeButton(),
    ),
    h('div', { class: 'bar', role: 'toolbar', 'aria-label': 'Runs' }, ...actions, h('label', { class: 'check' }, h('input', { type: 'checkbox', id: 'same', checked: true, onchange: redraw }), 'same scales')),
    h('p', { id: 'note', role: 'status' }),
    h('main', { id: 'runs', class: 'sides' }, sides.a.element, sides.b.element),
    h(
      'section',
      { id: 'history-section', hidden: true, 'aria-label': 'Verdicts' },
      h('h2', {}, 'Verdicts'),
      h(
        'div',
        { class: 'scroll', tabindex: 0 },
        h(
          'table',
          { class: 'verdicts' },
          h('thead', {}, h('tr', {}, ...COLUMNS.map((t) => h('th', { scope: 'col' }, t)))),
          h('tbody', { id: 'history' }),
        ),
      ),
      h('p', { class: 'foot' }, 'p50, p99 and max: milliseconds that callers waited beyond the load that made their value, as ./paddock demo counts them.'),
    ),
  );
}

/** Says what a link has that can't be, and runs it if it says so. */
function begin(wanted) {
  saveFragment();
  note(wanted.wrong.length ? `The link has invalid settings: ${wanted.wrong.join(', ')}. The form shows the values used instead.` : '', wanted.wrong.length > 0);
  if (wanted.run) runAll(['a', 'b']);
}

/** A link that is put into the address of the open page loads nothing by itself. */
function followLink() {
  if (busy || location.hash === '#runs') {
    saveFragment();
    return;
  }
  const wanted = fromFragment(location.hash, FIRST, experiments);
  for (const name of ['a', 'b']) sides[name].replaceSettings(wanted.sides[name]);
  begin(wanted);
}

async function start() {
  if (exported) {
    setExperiments(exported.experiments);
    for (const name of ['a', 'b']) {
      sides[name] = newSide(name, exported.sides[name].settings);
    }
    page();
    for (const name of ['a', 'b']) {
      const { lines, settings } = exported.sides[name];
      if (!lines.length) {
        sides[name].element.hidden = true;
        continue;
      }
      sides[name].model = new RunModel(settings, reads(settings));
      sides[name].take([...lines, { t: 'end' }]);
    }
    history.push(...exported.history);
    showHistory();
    root.dataset.state = 'done';
  } else {
    const response = await fetch('api/experiments');
    setExperiments([...(await response.json()), FREE]);
    const wanted = fromFragment(location.hash, FIRST, experiments);
    for (const name of ['a', 'b']) sides[name] = newSide(name, wanted.sides[name]);
    page();
    root.dataset.state = 'ready';
    begin(wanted);
    addEventListener('hashchange', followLink);
    // No other page can stop this page's run.
    addEventListener('pagehide', stop);
  }
  redraw();
  new ResizeObserver(redrawSoon).observe(document.getElementById('runs'));
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', repaint);
}

window.paddockLab = {
  sides,
  redraw: repaint,
  run: (names) => runAll(names),
  exportHtml,
  /** As the address of an image: a test can't pick up a download. */
  exportPngData: async () => {
    const reader = new FileReader();
    const read = new Promise((resolve) => (reader.onload = () => resolve(reader.result)));
    reader.readAsDataURL(await toPng(sides));
    return read;
  },
  signs: (name) => sides[name].model.marks.map((m) => `${m.name} ${m.detail ?? ''} ${m.kind}`),
  lanes: (name) => sides[name].model.lanes().map((lane) => lane.name),
  firstSign: (name) => Math.min(...sides[name].model.marks.map((m) => sides[name].model.time(m.at))),
  counts: (name) => sides[name]?.model?.counts(),
};
start();
