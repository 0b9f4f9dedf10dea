import 'uplot/dist/uPlot.min.css';
import './style.css';
import { AnswerChart, Lanes, SourceChart, css, describe, drawKey } from './charts.js';
import { RunModel, headline } from './model.js';
import { CHOICES, DEFAULTS, fromFragment, hasRelease, toFragment, toPlan, topologiesOf } from './settings.js';
import { BARS, SIGNS } from './signs.js';

const FIRST = {
  a: { ...DEFAULTS, experiment: 'unprotected', sourceConnections: 5 },
  b: { ...DEFAULTS, experiment: 'paddock-wait', sourceConnections: 5 },
};
const FREE = {
  name: 'free',
  summary: 'any strategy, with or without a fault',
  group: 'own',
  workload: 'Your own',
  topologies: ['standalone', 'replicas', 'sentinel', 'cluster'],
};
const LABELS = { topology: 'Redis', strategy: 'Strategy', release: 'Release by', waiting: 'Callers', fault: 'Fault' };
const NUMBERS = {
  processes: ['Processes', 2, 8, 1],
  callers: ['Callers each', 5, 200, 5],
  loadMillis: ['Load, ms', 100, 5000, 50],
  leaseMillis: ['Lease, ms', 25, 10000, 25],
  sourceConnections: ['Source connections each (0: no limit)', 0, 200, 1],
};

const embedded = document.getElementById('paddock-export');
const exported = embedded ? JSON.parse(embedded.textContent) : null;
const root = document.documentElement;
let experiments = [FREE];
let sides = {};
const history = [];
let busy = false;
let current = null;
let stopping = false;

function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (value === true) element.setAttribute(name, '');
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, value);
  }
  element.append(...children.filter((c) => c !== null && c !== undefined));
  return element;
}

const experimentOf = (settings) => experiments.find((e) => e.name === settings.experiment) ?? experiments[0];

/** Those about leases have servers and sizes of their own, and nobody reads a value. */
const reads = (settings) => experimentOf(settings).group !== 'leases';

const limitsSource = (settings) => (settings.experiment === 'free' ? settings.strategy !== 'lock' : !!experimentOf(settings).limitsSource);

/** A sign or colour with its meaning, which stay together where lines are broken. */
function key(name, label) {
  const canvas = h('canvas', { 'data-key': name, 'aria-hidden': 'true' });
  drawKey(canvas);
  return h('span', { class: 'keyed' }, canvas, label);
}

const chart = (name, title, keys, plot) => h('div', { class: `chart ${name}-chart` }, h('h3', {}, title), h('p', { class: 'keys' }, ...keys), plot);

// ---------------------------------------------------------------- a side

class Side {
  constructor(name, settings) {
    this.name = name;
    this.settings = settings;
    this.model = null;
    this.controls = {};
    this.build();
  }

  build() {
    const upper = this.name.toUpperCase();
    this.summary = h('p', { class: 'summary' });
    this.form = exported ? h('p', { class: 'summary plan' }) : this.buildForm(upper);
    this.status = h('p', { class: 'status', role: 'status', 'aria-live': 'polite' }, exported ? '' : 'Not run yet.');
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
    this.charts = h(
      'div',
      { class: 'charts', hidden: true },
      this.lanesChart,
      this.readout,
      chart('source', 'Queries to the source', [key('load', 'started per second'), key('line', 'concurrent')], this.sourceElement),
      chart('answers', 'Callers answered, by response time', [], this.answersElement),
      this.details,
    );
    this.element = h(
      'section',
      { class: 'side', id: `side-${this.name}`, 'aria-label': `Run ${upper}` },
      h('header', { class: 'side-head' }, h('h2', {}, h('span', { class: 'letter' }, upper), h('span', { class: 'name' })), this.status),
      this.summary,
      this.form,
      this.verdict,
      this.charts,
    );
    this.title = this.element.querySelector('.name');
    this.lanes = new Lanes(this.lanesElement, (text) => (this.readout.textContent = text));
    this.source = new SourceChart(this.sourceElement);
    this.answers = new AnswerChart(this.answersElement);
    this.sync();
  }

  buildForm(upper) {
    const select = (name, options) => {
      const control = h('select', { id: `${name}-${this.name}`, onchange: () => this.change(name, control.value) });
      for (const [value, label] of Object.entries(options)) control.append(h('option', { value }, label));
      this.controls[name] = control;
      return h('label', { class: 'field', 'data-field': name }, h('span', {}, LABELS[name]), control);
    };
    const experiment = h('select', { id: `experiment-${this.name}`, onchange: () => this.change('experiment', experiment.value) });
    for (const label of new Set(experiments.map((e) => e.workload))) {
      const options = experiments.filter((e) => e.workload === label);
      if (options.length) {
        experiment.append(h('optgroup', { label }, ...options.map((e) => h('option', { value: e.name }, e.name === 'free' ? 'free: choose all' : e.name))));
      }
    }
    this.controls.experiment = experiment;
    this.runButton = h('button', { type: 'submit', class: 'run' }, `Run ${upper}`);
    const form = h(
      'form',
      {
        class: 'settings',
        onsubmit: (e) => {
          e.preventDefault();
          runAll([this.name]);
        },
      },
      h('label', { class: 'field wide' }, h('span', {}, 'Experiment'), experiment),
      select('topology', CHOICES.topology),
      ...Object.entries(NUMBERS).map(([name, [label, min, max, step]]) => {
        const control = h('input', {
          type: 'number',
          id: `${name}-${this.name}`,
          min,
          max,
          step: 1,
          'data-step': step,
          required: true,
          onchange: () => this.change(name, Number(control.value)),
        });
        this.controls[name] = control;
        return h('label', { class: 'field small', 'data-field': name }, h('span', {}, label), control);
      }),
      ...['strategy', 'release', 'waiting', 'fault'].map((name) => select(name, CHOICES[name])),
      this.runButton,
    );
    return form;
  }

  change(name, value) {
    const s = this.settings;
    s[name] = value;
    if (name === 'experiment') {
      // What is shown below the name belongs to it.
      this.model = null;
      this.verdict.hidden = true;
      this.charts.hidden = true;
      this.say('Not run yet.');
    }
    const possible = topologiesOf(s, experimentOf(s));
    if (!possible.includes(s.topology)) s.topology = possible[0];
    if (s.experiment !== 'free' && (name === 'loadMillis' || name === 'experiment')) {
      s.leaseMillis = Math.min(Math.floor((s.loadMillis * 3) / 4), Math.max(Math.ceil(s.loadMillis / 4), s.leaseMillis));
    }
    this.sync();
    saveFragment();
  }

  /** Puts the settings into the form. */
  sync() {
    const s = this.settings;
    const experiment = experimentOf(s);
    this.title.textContent = s.experiment;
    // A free run of a bare lock has the workload of token-release, not that of the other strategies.
    const { workload, workloadDescription } = s.experiment === 'free' && s.strategy === 'lock' ? experimentOf({ experiment: 'token-release' }) : experiment;
    this.summary.textContent = workloadDescription ? `${experiment.summary}. ${workload}. ${workloadDescription}` : experiment.summary;
    if (exported) {
      this.form.textContent = planText(s);
      return;
    }
    for (const [name, control] of Object.entries(this.controls)) control.value = s[name];
    const { leaseMillis, topology } = this.controls;
    const free = s.experiment === 'free';
    leaseMillis.min = free ? 50 : Math.ceil(s.loadMillis / 4);
    leaseMillis.max = free ? 10000 : Math.floor((s.loadMillis * 3) / 4);
    const possible = topologiesOf(s, experiment);
    for (const option of topology.options) option.disabled = !possible.includes(option.value);
    const show = (name, visible) => (this.controls[name].closest('.field').hidden = !visible);
    show('strategy', free);
    show('release', free && hasRelease(s));
    show('waiting', free && s.strategy === 'paddock');
    show('fault', free);
    for (const name of ['topology', ...Object.keys(NUMBERS)]) show(name, reads(s));
    if (experiment.fixedSizes) for (const name of ['callers', 'loadMillis', 'leaseMillis']) show(name, false);
    if (s.experiment === 'recipe') show('leaseMillis', false);
    show('sourceConnections', limitsSource(s));
  }

  begin() {
    this.model = new RunModel({ ...this.settings }, reads(this.settings));
    this.verdict.hidden = true;
    this.charts.hidden = true;
    this.say('Queued.', 'busy');
    this.readout.textContent = 'Point at a lane, or press the arrow keys in it.';
  }

  say(text, state) {
    this.status.textContent = text;
    this.element.dataset.state = state ?? '';
  }

  take(lines) {
    for (const line of lines) this.model.add(line);
    const m = this.model;
    this.say(...m.status());
    if (m.row) this.showVerdict();
    redrawSoon();
  }

  showVerdict() {
    const { row } = this.model;
    const figure = (label, value, name, unit) => h('div', {}, h('dt', {}, label), h('dd', { 'data-figure': name }, `${value}`, unit ? ' ' : '', unit ? h('small', {}, unit) : ''));
    const waits = row.waitMillis;
    this.verdict.replaceChildren(
      h('p', { class: row.met ? 'met yes' : 'met no' }, h('b', {}, headline(row)), ' ', h('span', { class: 'observed' }, row.observed)),
      h('p', { class: 'expected' }, h('span', {}, 'Expected: '), row.expected),
      !this.model.isMeasured()
        ? ''
        : h(
            'dl',
            { class: 'figures' },
            figure('loads', `${row.loads}`, 'loads'),
            figure('concurrent', `${row.mostLoadsAtOnce}`, 'mostLoadsAtOnce'),
            figure('stale', `${row.staleAnswers}`, 'staleAnswers'),
            figure('wait p50', waits.p50, 'p50', 'ms'),
            figure('wait p99', waits.p99, 'p99', 'ms'),
            figure('wait max', waits.max, 'max', 'ms'),
            figure('Redis cmds', row.redisCommands ?? '?', 'redisCommands'),
          ),
    );
    this.verdict.hidden = false;
  }

  draw(max) {
    if (!this.model || !this.model.end) return;
    this.charts.hidden = false;
    this.lanes.show(this.model, max.time);
    const loads = this.model.loadList.length > 0;
    for (const element of [this.sourceElement, this.answersElement]) element.closest('.chart').hidden = !loads;
    this.lanesChart.querySelector('h3').textContent = this.model.reads ? 'What happened in each process' : 'What happened to the lease';
    const keys = this.model.keys();
    if (`${keys}` !== this.keys) {
      this.keys = `${keys}`;
      this.lanesChart.querySelector('.keys').replaceChildren(...keys.map((name) => key(name, BARS[name] ?? SIGNS[name].label)));
    }
    if (loads) {
      this.source.show(this.model, max.time, max.models);
      this.answers.show(this.model, max.answer);
    }
    if (this.details.open) this.fillMarks();
  }

  fillMarks() {
    if (!this.details.open || !this.model) return;
    const m = this.model;
    const LIMIT = 500;
    const marks = [...m.marks].sort((a, b) => a.at - b.at);
    this.marksTable.replaceChildren(
      h(
        'table',
        { class: 'marks' },
        h('thead', {}, h('tr', {}, ...['ms', 'where', 'what'].map((t) => h('th', { scope: 'col' }, t)))),
        h(
          'tbody',
          {},
          ...marks.slice(0, LIMIT).map((mark) => h('tr', {}, h('td', {}, m.time(mark.at).toFixed(1)), h('td', {}, m.laneNames.get(mark.lane)), h('td', {}, describe(mark)))),
        ),
      ),
      marks.length > LIMIT ? h('p', {}, `The first ${LIMIT} of ${marks.length}.`) : '',
    );
  }
}

function planText(s) {
  if (!reads(s)) return 'dedicated servers';
  if (experimentOf(s).fixedSizes) return `${s.processes} processes · ${CHOICES.topology[s.topology]}`;
  const parts = [`${s.processes} processes of ${s.callers} callers`, `load ${s.loadMillis} ms`, s.experiment === 'recipe' ? 'lock outlasts the load' : `lease ${s.leaseMillis} ms`, CHOICES.topology[s.topology]];
  if (limitsSource(s) && s.sourceConnections) parts.push(`source connections per process: ${s.sourceConnections}`);
  if (s.experiment === 'free') {
    parts.push(CHOICES.strategy[s.strategy]);
    if (hasRelease(s)) parts.push(`released by ${CHOICES.release[s.release]}`);
    if (s.strategy === 'paddock') parts.push(`callers ${CHOICES.waiting[s.waiting]}`);
    parts.push(`fault: ${CHOICES.fault[s.fault]}`);
  }
  return parts.join(' · ');
}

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
      answer: limit(shown.map((s) => s.model.answerTimes().pop() ?? 0)),
      models: shown.map((s) => s.model),
    });
  }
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
  for (const name of names) {
    const form = sides[name].form;
    if (form.reportValidity && !form.reportValidity()) return;
  }
  stopping = false;
  setBusy(true);
  for (const name of names) sides[name].begin();
  for (const name of names) {
    if (stopping) sides[name].say('Not run.');
    else await runOne(sides[name]);
  }
  setBusy(false);
}

async function runOne(side) {
  try {
    const response = await fetch('api/runs', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(toPlan(side.settings)),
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
        side.say('The connection to the lab is lost. Is ./paddock lab still running?', 'failed');
        stopping = true;
        resolve();
      }
    };
  });
}

const cancel = () => fetch(`api/runs/${current}`, { method: 'DELETE' });

async function stop() {
  stopping = true;
  document.getElementById('stop').disabled = true;
  if (current) await cancel();
}

function setBusy(value) {
  busy = value;
  root.dataset.state = value ? 'busy' : 'done';
  for (const button of document.querySelectorAll('.run, #both, #html, #png, .settings select, .settings input')) button.disabled = value;
  document.getElementById('stop').disabled = !value;
}

function remember(side) {
  history.push({ side: side.name, settings: { ...side.model.settings }, row: side.model.row, measured: side.model.isMeasured() });
  showHistory();
}

const COLUMNS = ['', 'experiment', 'loads', 'concurrent', 'stale', 'p50', 'p99', 'max', 'Redis cmds', 'expected', 'observed', 'met'];

function showHistory() {
  const body = document.getElementById('history');
  document.getElementById('history-section').hidden = history.length === 0;
  body.replaceChildren(
    ...history.map(({ settings, row, measured }, i) => {
      const again = h('a', { href: `#${toFragment({ a: settings, b: sides.b.settings })}`, title: 'Put these settings into A' }, row.name);
      again.addEventListener('click', (e) => {
        e.preventDefault();
        if (busy) return;
        Object.assign(sides.a.settings, settings);
        sides.a.change('experiment', settings.experiment);
        document.getElementById('side-a').scrollIntoView();
      });
      const cells = [
        [`${i + 1}`, 'num'],
        [exported ? row.name : again, 'name'],
        ...[row.loads, row.mostLoadsAtOnce, row.staleAnswers, row.waitMillis.p50, row.waitMillis.p99, row.waitMillis.max, row.redisCommands].map((value) =>
          measured ? [`${value ?? '?'}`, 'num'] : ['–', 'num none'],
        ),
        [row.expected, 'text'],
        [row.observed, 'text'],
        [row.met ? '✓ yes' : '✗ no', row.met ? 'yes' : 'no'],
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

function save(blob, name) {
  const url = URL.createObjectURL(blob);
  const link = h('a', { href: url, download: name });
  document.body.append(link);
  link.click();
  link.remove();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}

const fileName = () => `paddock-lab-${sides.a.settings.experiment}-${sides.b.settings.experiment}`;

/** One file that holds the page and what the runs told, and nothing of this server. */
async function exportHtml() {
  const [js, style] = await Promise.all(['app.js', 'app.css'].map((f) => fetch(f).then((r) => r.text())));
  const data = { fragment: fragment(), savedAt: new Date().toISOString().slice(0, 19) + 'Z', sides: {}, history, experiments };
  for (const side of Object.values(sides)) {
    data.sides[side.name] = {
      settings: side.model ? side.model.settings : side.settings,
      lines: side.model ? side.model.lines : [],
    };
  }
  const json = JSON.stringify(data).replaceAll('<', '\\u003c');
  const policy = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data: blob:";
  return `<!doctype html>
<html lang="en" data-state="idle"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Paddock lab: ${data.sides.a.settings.experiment} and ${data.sides.b.settings.experiment}</title>
<style>${style}</style></head><body><div id="app"></div>
<script type="application/json" id="paddock-export">${json}</script>
<script>${js.replaceAll('</script', '<\\/script')}</script></body></html>
`;
}

/** The charts of both runs and their verdicts, as one picture. */
function exportPng() {
  const shown = Object.values(sides).filter((s) => s.model && s.model.end);
  let bottom = 0;
  const scale = devicePixelRatio;
  const gap = 24;
  const width = 620;
  const picture = document.createElement('canvas');
  const ctx = picture.getContext('2d');
  const heights = shown.map((s) => 170 + [...s.element.querySelectorAll('.plot canvas')].reduce((sum, c) => sum + ((c.height / c.width) * width || 0) + 44, 60));
  picture.width = (gap + shown.length * (width + gap)) * scale;
  picture.height = (Math.max(200, ...heights) + gap) * scale;
  ctx.scale(scale, scale);
  ctx.fillStyle = css('--page');
  ctx.fillRect(0, 0, picture.width, picture.height);
  shown.forEach((side, i) => {
    const x = gap + i * (width + gap);
    let y = gap + 14;
    const text = (value, weight, size, color) => {
      ctx.font = `${weight} ${size}px ${css('--font')}`;
      ctx.fillStyle = css(color);
      let line = '';
      for (const word of value.split(' ')) {
        if (ctx.measureText(`${line} ${word}`).width > width && line) {
          ctx.fillText(line, x, y);
          y += size * 1.4;
          line = word;
        } else line = line ? `${line} ${word}` : word;
      }
      ctx.fillText(line, x, y);
      y += size * 1.5;
    };
    text(`${side.name.toUpperCase()}  ${side.model.settings.experiment}`, 700, 17, '--ink');
    text(planText(side.model.settings), 400, 12, '--ink-soft');
    if (side.model.row) {
      text(`${headline(side.model.row)}: ${side.model.row.observed}`, 600, 13, side.model.row.met ? '--accepted-ink' : '--refused-ink');
    }
    for (const each of side.element.querySelectorAll('.chart')) {
      const canvas = each.querySelector('.plot canvas');
      if (!canvas || each.hidden) continue;
      text(each.querySelector('h3').textContent, 600, 12, '--ink');
      let left = x;
      ctx.font = `400 11px ${css('--font')}`;
      ctx.fillStyle = css('--ink-soft');
      const keys = [...each.querySelectorAll('.keyed')];
      for (const keyed of keys) {
        const label = keyed.textContent;
        const wide = 22 + ctx.measureText(label).width;
        if (left + wide > x + width) {
          left = x;
          y += 17;
        }
        ctx.drawImage(keyed.querySelector('canvas'), left, y - 11, 18, 14);
        ctx.fillText(label, left + 22, y);
        left += wide + 14;
      }
      if (keys.length) y += 18;
      const height = (canvas.height / canvas.width) * width;
      ctx.fillStyle = css('--paper');
      ctx.fillRect(x, y - 10, width, height);
      ctx.drawImage(canvas, x, y - 10, width, height);
      y += height + 12;
    }
    bottom = Math.max(bottom, y);
  });
  const cut = document.createElement('canvas');
  cut.width = picture.width;
  cut.height = Math.min(picture.height, (bottom + 4) * scale);
  cut.getContext('2d').drawImage(picture, 0, 0);
  return new Promise((resolve) => cut.toBlob(resolve, 'image/png'));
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
        h('button', { type: 'button', id: 'stop', disabled: true, onclick: stop }, 'Stop'),
        h('button', { type: 'button', onclick: copyLink }, 'Copy link'),
        h('button', { type: 'button', id: 'html', onclick: async () => save(new Blob([await exportHtml()], { type: 'text/html' }), `${fileName()}.html`) }, 'Save as HTML'),
        h('button', { type: 'button', id: 'png', onclick: async () => save(await exportPng(), `${fileName()}.png`) }, 'Save as PNG'),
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
  for (const name of ['a', 'b']) {
    Object.assign(sides[name].settings, wanted.sides[name]);
    sides[name].change('experiment', wanted.sides[name].experiment);
  }
  begin(wanted);
}

async function start() {
  if (exported) {
    ({ experiments } = exported);
    for (const name of ['a', 'b']) {
      sides[name] = new Side(name, exported.sides[name].settings);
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
    experiments = [...(await response.json()), FREE];
    const wanted = fromFragment(location.hash, FIRST, experiments);
    for (const name of ['a', 'b']) sides[name] = new Side(name, wanted.sides[name]);
    page();
    root.dataset.state = 'ready';
    begin(wanted);
    addEventListener('hashchange', followLink);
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
    reader.readAsDataURL(await exportPng());
    return read;
  },
  signs: (name) => sides[name].model.marks.map((m) => `${m.name} ${m.detail ?? ''} ${m.kind}`),
  lanes: (name) => sides[name].model.lanes().map((lane) => lane.name),
  firstSign: (name) => Math.min(...sides[name].model.marks.map((m) => sides[name].model.time(m.at))),
  counts: (name) => sides[name]?.model?.counts(),
};
start();
