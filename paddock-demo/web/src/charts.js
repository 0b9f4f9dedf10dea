import uPlot from 'uplot';
import { HALVES } from './captions.js';
import { describe } from './events.js';
import { milliseconds, pack } from './model.js';
import { SIGN_RADIUS, placeSigns } from './placement.js';
import { SIGNS, drawSign } from './signs.js';

const SYNC = uPlot.sync('lab');
const LANE = { wide: 74, slim: 34 };
/** The height that each further row of signs adds to a lane. */
const SIGN_ROW = 11;
/** How far a sign or its count may reach past the end of the time axis. */
const OVERHANG = 24;
const AXIS = 30;
const RIGHT = 36;
/** The room above a chart for the names of a run's halves. */
const HALVES_TOP = 18;
/** The colors of the bars that are drawn as dashed outlines. */
const OUTLINES = { expiring: '--lease', lapsed: '--refused' };

/** The same for all charts of a run, so that their times stand below each other. */
const leftOf = (u) => (u.width < 480 ? 50 : 88);

export function css(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}

const font = () => `${11 * devicePixelRatio}px ${css('--font')}`;

function axisX() {
  return {
    stroke: css('--ink-soft'),
    grid: { stroke: css('--grid'), width: 1 },
    ticks: { show: false },
    font: `11px ${css('--font')}`,
    size: AXIS,
    space: 64,
    values: (u, splits) =>
      splits.map((v) => (u.scales.x.max >= 4000 ? `${+(v / 1000).toFixed(2)} s` : `${v} ms`)),
  };
}

function axisY(values) {
  return {
    stroke: css('--ink-soft'),
    grid: { stroke: css('--grid'), width: 1 },
    ticks: { show: false },
    font: `11px ${css('--font')}`,
    size: leftOf,
    space: 28,
    gap: 4,
    values,
  };
}

const cursor = () => ({
  sync: { key: SYNC.key, setSeries: false, scales: ['x', null] },
  y: false,
  points: { show: false },
  drag: { x: true, y: false, setScale: true },
});

const noLegend = { show: false };

/** Draws a line where the hand-written half of a run begins, and names the half on each side of it. */
function drawHalves(u, model) {
  if (!model.handWrittenAt) return;
  const { ctx, bbox } = u;
  const dpr = devicePixelRatio;
  const x = u.valToPos(model.time(model.handWrittenAt), 'x', true);
  // After a zoom, only one half may be in view.
  const divider = Math.max(bbox.left, Math.min(bbox.left + bbox.width, x));
  ctx.save();
  ctx.fillStyle = css('--ink');
  ctx.font = `600 ${font()}`;
  ctx.textBaseline = 'top';
  if (x === divider) ctx.fillRect(x, 0, dpr, bbox.top + bbox.height);
  ctx.textAlign = 'right';
  if (x > bbox.left) ctx.fillText(HALVES.paddock, divider - 5 * dpr, 2 * dpr);
  ctx.textAlign = 'left';
  if (x < bbox.left + bbox.width) ctx.fillText(HALVES.handWritten, divider + 6 * dpr, 2 * dpr);
  ctx.restore();
}

/** The lanes of a run. */
export class Lanes {
  constructor(element, onReadout) {
    this.element = element;
    this.onReadout = onReadout;
    this.model = null;
    this.max = 1000;
    this.plot = null;
    this.at = -1;
    element.addEventListener('keydown', (e) => this.key(e));
  }

  laneHeight(lane) {
    return (/^p\d/.test(lane.id) ? LANE.wide : LANE.slim) + this.extraRows.get(lane.id) * SIGN_ROW;
  }

  /**
   * Places the signs of a lane that fall within a stretch of time.
   * @param {string} lane
   * @param {{min: number, max: number}} times in milliseconds
   * @param {number} width of that stretch, in CSS pixels
   */
  signsOf(lane, { min, max }, width) {
    const events = this.model.marks
      .filter((mark) => mark.lane === lane)
      .map((mark) => ({ kind: mark.kind, x: ((this.model.time(mark.at) - min) / (max - min)) * width }))
      .filter(({ x }) => x >= 0 && x <= width + SIGN_RADIUS);
    return placeSigns(events, width + OVERHANG);
  }

  show(model, max) {
    this.model = model;
    this.max = max;
    const lanes = model.lanes();
    this.shownLanes = lanes;
    const top = model.handWrittenAt ? HALVES_TOP : 4;
    const width = this.element.clientWidth;
    const rowsOf = (lane) => this.signsOf(lane.id, { min: 0, max }, width - leftOf({ width }) - RIGHT).map((sign) => sign.row);
    this.extraRows = new Map(lanes.map((lane) => [lane.id, Math.max(0, ...rowsOf(lane))]));
    const height = lanes.reduce((sum, lane) => sum + this.laneHeight(lane), 0) + AXIS + top;
    const shape = `${lanes.map((l) => l.id)} ${top} ${css('--paper')}`;
    if (!this.plot || this.shape !== shape) {
      this.plot?.destroy();
      this.shape = shape;
      this.plot = new uPlot(
        {
          width,
          height,
          padding: [top, RIGHT, 0, 0],
          legend: noLegend,
          cursor: cursor(),
          scales: { x: { time: false, range: (u, min, m) => [min ?? 0, m ?? 1] }, y: { range: [0, 1] } },
          axes: [axisX(), { show: true, size: leftOf, grid: { show: false }, ticks: { show: false }, values: () => [] }],
          series: [{}, { show: true, paths: () => null, points: { show: false } }],
          hooks: { draw: [(u) => this.draw(u), (u) => drawHalves(u, this.model)], setCursor: [(u) => this.hover(u)] },
        },
        [[0, max], [null, null]],
        this.element,
      );
    } else {
      if (this.plot.width !== width || this.plot.height !== height) this.plot.setSize({ width, height });
      this.plot.setData([[0, max], [null, null]]);
    }
    this.slim = width < 480;
  }

  redraw() {
    if (!this.model) return;
    this.plot?.destroy();
    this.plot = null;
    this.show(this.model, this.max);
  }

  draw(u) {
    const { ctx } = u;
    const dpr = devicePixelRatio;
    const { left, top, width } = u.bbox;
    const x = (t) => u.valToPos(t, 'x', true);
    const paper = css('--paper');
    this.positions = [];
    ctx.save();
    ctx.beginPath();
    ctx.rect(0, 0, left + width + OVERHANG * dpr, u.ctx.canvas.height);
    ctx.clip();
    let y = top;
    for (const [index, lane] of this.shownLanes.entries()) {
      const h = this.laneHeight(lane) * dpr;
      const extra = this.extraRows.get(lane.id) * SIGN_ROW * dpr;
      if (index % 2 === 0) {
        ctx.fillStyle = css('--band');
        ctx.fillRect(left, y, width, h);
      }
      ctx.fillStyle = css('--ink-soft');
      ctx.font = font();
      ctx.textAlign = 'right';
      ctx.textBaseline = 'middle';
      const name = this.slim ? lane.name.replace(/^process /, 'p').replace(' holder', '') : lane.name;
      ctx.fillText(name, left - 6 * dpr, y + h / 2);
      ctx.save();
      ctx.beginPath();
      ctx.rect(left, y, width, h);
      ctx.clip();
      if (/^p\d/.test(lane.id)) this.drawProcess(ctx, lane.id, y + extra, h - extra, x, left + width, dpr);
      else this.drawLeases(ctx, lane.id, y + extra + (h - extra) * 0.62, 6 * dpr, x, left + width, dpr);
      ctx.restore();
      this.drawSigns(ctx, lane.id, y + 9 * dpr, y + h - 9 * dpr, dpr, paper, u);
      this.positions.push({ lane: lane.id, name: lane.name, from: y / dpr, to: (y + h) / dpr });
      y += h;
    }
    ctx.restore();
  }

  drawProcess(ctx, lane, y, h, x, right, dpr) {
    const model = this.model;
    const now = model.duration();
    const over = model.state === 'done' || model.state === 'failed';
    // Stopped or dead.
    for (const pause of model.pauses.filter((p) => p.lane === lane)) {
      const from = x(model.time(pause.from));
      const to = pause.to === Infinity ? right : x(model.time(pause.to));
      ctx.fillStyle = hatch(ctx, css('--hatch'), dpr);
      ctx.fillRect(from, y, to - from, h);
    }
    this.drawLeases(ctx, lane, y + 18 * dpr, 5 * dpr, x, right, dpr);
    // Loads, none on another.
    const bars = model.loadList
      .filter((l) => l.lane === lane)
      .map((load) => ({
        load,
        from: model.time(load.began),
        to: load.ended ? model.time(load.ended) : load.killed ? model.time(load.killed) : now,
      }));
    const rows = pack(bars);
    const area = 25 * dpr;
    const loadsTop = y + 25 * dpr;
    const step = rows ? Math.min(13 * dpr, area / rows) : 0;
    const thick = Math.max(1, step > 3 * dpr ? step - dpr : step);
    for (const bar of bars) {
      const from = x(bar.from);
      const wide = Math.max(1.5 * dpr, x(bar.to) - from);
      const top = loadsTop + bar.row * step;
      const { load } = bar;
      ctx.fillStyle = load.failed || load.killed ? css('--refused') : css('--load');
      ctx.globalAlpha = load.ended || load.killed || over ? 1 : 0.75;
      ctx.fillRect(from, top, wide, thick);
      ctx.globalAlpha = 1;
      // A lock with a time to live: what the load ran on without it.
      if (model.lockMillis) {
        const expiry = x(model.time(load.began) + model.lockMillis);
        if (expiry < from + wide) {
          ctx.fillStyle = hatch(ctx, css('--paper'), dpr);
          ctx.fillRect(expiry, top, from + wide - expiry, thick);
        }
      }
    }
    // Callers that wait.
    const waiting = model.waiting(lane);
    const most = Math.max(model.settings.callers, ...waiting.map((s) => s[1]));
    const bottom = y + h - 3 * dpr;
    const scale = (18 * dpr) / most;
    ctx.fillStyle = css('--waiting');
    ctx.beginPath();
    let last = null;
    for (const [t, n] of waiting) {
      const px = x(t);
      if (last) ctx.rect(last[0], bottom - last[1] * scale, px - last[0], last[1] * scale);
      last = [px, n];
    }
    if (last && last[1] > 0) ctx.rect(last[0], bottom - last[1] * scale, x(now) - last[0], last[1] * scale);
    ctx.fill();
  }

  drawLeases(ctx, lane, y, thick, x, right, dpr) {
    const model = this.model;
    for (const lease of model.leaseList.filter((l) => l.lane === lane)) {
      for (const bar of model.barsOf(lease)) {
        const from = x(model.time(bar.from));
        const wide = x(model.time(bar.to)) - from;
        if (bar.kind === 'lease') {
          ctx.fillStyle = css('--lease');
          ctx.fillRect(from, y, Math.max(2 * dpr, wide), thick);
          ctx.fillStyle = css('--paper');
          for (const renewed of lease.renewed.filter((at) => at >= bar.from && at <= bar.to)) ctx.fillRect(x(model.time(renewed)) - dpr / 2, y, dpr, thick);
        } else {
          ctx.strokeStyle = css(OUTLINES[bar.kind]);
          ctx.lineWidth = dpr;
          ctx.setLineDash([3 * dpr, 2 * dpr]);
          ctx.strokeRect(from, y + dpr / 2, wide, thick - dpr);
          ctx.setLineDash([]);
        }
      }
    }
  }

  drawSigns(ctx, lane, top, bottom, dpr, paper, u) {
    const radius = SIGN_RADIUS * dpr;
    ctx.font = `${9.5 * dpr}px ${css('--font')}`;
    ctx.textAlign = 'left';
    ctx.textBaseline = 'middle';
    for (const sign of this.signsOf(lane, u.scales.x, u.bbox.width / dpr)) {
      const x = u.bbox.left + sign.x * dpr;
      const y = top + sign.row * SIGN_ROW * dpr;
      const color = css(SIGNS[sign.kind].color);
      if (sign.kind === 'invalidated' || sign.kind === 'killed') {
        ctx.fillStyle = color;
        ctx.fillRect(x - dpr / 2, y, dpr, bottom - y);
      }
      drawSign(ctx, sign.kind, x, y, radius, color, paper);
      const count = `${sign.count}`;
      if (sign.count > 1 && ctx.measureText(count).width + 2 * dpr <= sign.room * dpr) {
        ctx.fillStyle = css('--ink-soft');
        ctx.fillText(count, x + radius + dpr, y);
      }
    }
  }

  hover(u) {
    const { left, top } = u.cursor;
    if (!this.model || left === undefined || left < 0 || top < 0 || !this.positions) return;
    const t = u.posToVal(left, 'x');
    const lane = this.positions.find((p) => top + u.bbox.top / devicePixelRatio < p.to);
    if (!lane || !u.over.matches(':hover')) return;
    const near = this.model.marks
      .filter((m) => m.lane === lane.lane)
      .map((m) => ({ m, d: Math.abs(this.model.time(m.at) - t) }))
      .sort((a, b) => a.d - b.d)[0];
    const reach = ((u.scales.x.max - u.scales.x.min) / u.over.clientWidth) * 8;
    const running = this.model.loadList.filter(
      (l) => l.lane === lane.lane && this.model.time(l.began) <= t && (!l.ended || this.model.time(l.ended) > t),
    ).length;
    const waiting = lastBefore(this.model.waiting(lane.lane), t);
    const parts = /^p\d/.test(lane.lane) ? [`${running} loading, ${waiting} ${waiting === 1 ? 'caller' : 'callers'} waiting`] : [];
    if (near && near.d <= reach) parts.push(describe(near.m));
    this.onReadout(`${milliseconds(t)}, ${lane.name}${parts.length ? ': ' : ''}${parts.join('; ')}`);
  }

  key(event) {
    if (!this.model || !this.plot) return;
    const marks = [...this.model.marks].sort((a, b) => a.at - b.at);
    if (!marks.length) return;
    const move = { ArrowRight: 1, ArrowLeft: -1, Home: -Infinity, End: Infinity }[event.key];
    if (move === undefined) return;
    event.preventDefault();
    this.at = Math.max(0, Math.min(marks.length - 1, this.at + move));
    const mark = marks[this.at];
    const t = this.model.time(mark.at);
    this.plot.setCursor({ left: this.plot.valToPos(t, 'x'), top: 10 });
    this.onReadout(
      `${this.at + 1} of ${marks.length}: ${milliseconds(t)}, ${this.model.laneNames.get(mark.lane)}: ${describe(mark)}`,
    );
  }
}

function lastBefore(list, t) {
  let n = 0;
  for (const [at, count] of list) {
    if (at > t) break;
    n = count;
  }
  return n;
}

const hatches = new Map();

function hatch(ctx, color, dpr) {
  const key = `${color} ${dpr}`;
  if (!hatches.has(key)) {
    const tile = document.createElement('canvas');
    tile.width = tile.height = 6 * dpr;
    const c = tile.getContext('2d');
    c.strokeStyle = color;
    c.lineWidth = 1.6 * dpr;
    c.beginPath();
    for (const o of [-6, 0, 6]) {
      c.moveTo((o - 1) * dpr, 7 * dpr);
      c.lineTo((o + 7) * dpr, -1 * dpr);
    }
    c.stroke();
    hatches.set(key, tile);
  }
  return ctx.createPattern(hatches.get(key), 'repeat');
}

/** Draws the key of a bar, an area, a line or a sign into a canvas of 18 by 14. */
export function drawKey(canvas) {
  const { key } = canvas.dataset;
  const dpr = devicePixelRatio;
  canvas.width = 18 * dpr;
  canvas.height = 14 * dpr;
  const ctx = canvas.getContext('2d');
  ctx.scale(dpr, dpr);
  const bar = (color, y, height) => {
    ctx.fillStyle = color;
    ctx.fillRect(1, y, 16, height);
  };
  if (SIGNS[key]) drawSign(ctx, key, 9, 7, 4.6, css(SIGNS[key].color), css('--paper'));
  else if (key === 'line') bar(css('--accent'), 6, 2);
  else if (key === 'paddock') bar(css('--load'), 6, 2);
  else if (key === 'handWritten') {
    bar(css('--ink'), 6, 2);
    for (const x of [5, 11]) ctx.clearRect(x, 6, 2, 2);
  } else if (key === 'waiting') bar(css('--waiting'), 2, 10);
  else if (key === 'lease') {
    bar(css('--lease'), 5, 5);
    ctx.clearRect(10, 5, 1, 5);
  } else if (OUTLINES[key]) {
    ctx.strokeStyle = css(OUTLINES[key]);
    ctx.setLineDash([3, 2]);
    ctx.strokeRect(1.5, 4.5, 15, 5);
  } else if (key === 'failed') bar(css('--refused'), 3, 9);
  else if (key !== 'dead') bar(css('--load'), 3, 9);
  if (key === 'late' || key === 'dead') {
    ctx.setTransform(1, 0, 0, 1, 0, 0);
    ctx.fillStyle = hatch(ctx, css(key === 'late' ? '--paper' : '--hatch'), dpr);
    ctx.fillRect(dpr, 2 * dpr, 16 * dpr, 10 * dpr);
  }
}

/** What reaches the source: loads that begin per second, and loads that run at once. */
export class SourceChart {
  constructor(element) {
    this.element = element;
  }

  /** Shows a run, on scales that hold all of `compared`: one load must not look as tall as two hundred. */
  show(model, max, compared) {
    this.args = [model, max, compared];
    const width = this.element.clientWidth;
    const slices = width < 480 ? 24 : 48;
    const most = (values) => compared.flatMap(values).reduce((a, b) => Math.max(a, b), 0);
    this.rateMax = most((each) => each.queries(slices).y);
    this.onceMax = most((each) => each.loadsAtOnce().map((step) => step[1]));
    const queries = model.queries(slices);
    const once = model.loadsAtOnce();
    const xs = [...new Set([0, max, ...queries.x, ...once.map((s) => s[0])])].sort((a, b) => a - b);
    const byX = new Map(queries.x.map((x, i) => [x, queries.y[i]]));
    let i = 0;
    let n = 0;
    const at = xs.map((x) => {
      while (i < once.length && once[i][0] <= x) n = once[i++][1];
      return n;
    });
    const rate = xs.map((x) => byX.get(x) ?? null);
    this.barMs = queries.width;
    const data = [xs, rate, at];
    const top = model.handWrittenAt ? HALVES_TOP : 8;
    const shape = `${top} ${css('--paper')}`;
    if (!this.plot || this.shape !== shape) {
      this.plot?.destroy();
      this.shape = shape;
      this.plot = new uPlot(
        {
          width,
          height: 128,
          padding: [top, 0, 0, 0],
          hooks: { draw: [(u) => drawHalves(u, this.args[0])] },
          legend: noLegend,
          cursor: cursor(),
          scales: {
            x: { time: false, range: (u, min, m) => [min ?? 0, m ?? 1] },
            y: { range: () => [0, Math.max(1, this.rateMax * 1.1)] },
            n: { range: () => [0, Math.max(2, this.onceMax * 1.1)] },
          },
          axes: [
            axisX(),
            axisY((u, v) => v.map((each) => (Number.isInteger(each) ? each : ''))),
            { ...axisY((u, v) => v.map((each) => (Number.isInteger(each) ? each : ''))), side: 1, scale: 'n', size: RIGHT, grid: { show: false }, stroke: css('--accent') },
          ],
          series: [
            {},
            { fill: css('--load'), stroke: css('--load'), width: 0, points: { show: false }, paths: (u, si) => this.bars(u, si) },
            { scale: 'n', stroke: css('--accent'), width: 2, points: { show: false }, paths: uPlot.paths.stepped({ align: 1 }) },
          ],
        },
        data,
        this.element,
      );
    } else {
      if (this.plot.width !== width) this.plot.setSize({ width, height: 128 });
      this.plot.setData(data);
    }
  }

  bars(u, si) {
    const fill = new Path2D();
    const [xs, ys] = [u.data[0], u.data[si]];
    const zero = u.valToPos(0, 'y', true);
    for (let i = 0; i < xs.length; i++) {
      if (!ys[i]) continue;
      const from = u.valToPos(xs[i] - this.barMs / 2, 'x', true);
      const to = u.valToPos(xs[i] + this.barMs / 2, 'x', true);
      // A single load stays visible beside a stampede.
      const top = Math.min(u.valToPos(ys[i], 'y', true), zero - 3 * devicePixelRatio);
      fill.rect(from + 0.5, top, Math.max(1, to - from - 1), zero - top);
    }
    return { fill, stroke: null };
  }

  redraw() {
    if (!this.args) return;
    this.plot?.destroy();
    this.plot = null;
    this.show(...this.args);
  }
}

/** How many of the surviving callers had a value after which time. */
export class AnswerChart {
  constructor(element) {
    this.element = element;
  }

  show(model, max) {
    this.args = [model, max];
    const width = this.element.clientWidth;
    const halves = [model.responses(false), model.responses(true)];
    const xs = [...new Set([0, max, ...halves.flatMap((half) => half.times)])].sort((a, b) => a - b);
    const shares = ({ times, reads }) => {
      let answered = 0;
      return xs.map((x) => {
        while (times[answered] <= x) answered++;
        return reads ? (100 * answered) / Math.max(reads, times.length) : null;
      });
    };
    const data = [xs, ...halves.map(shares)];
    const curve = { width: 2, points: { show: false }, paths: uPlot.paths.stepped({ align: 1 }) };
    const paper = css('--paper');
    if (!this.plot || this.paper !== paper) {
      this.plot?.destroy();
      this.paper = paper;
      this.plot = new uPlot(
        {
          width,
          height: 118,
          padding: [8, RIGHT, 0, 0],
          legend: noLegend,
          cursor: { ...cursor(), sync: undefined },
          scales: { x: { time: false, range: (u, min, m) => [min ?? 0, m ?? 1] }, y: { range: [0, 105] } },
          axes: [axisX(), axisY((u, v) => v.map((each) => `${each} %`))],
          series: [{}, { ...curve, stroke: css('--load'), fill: css('--load-soft') }, { ...curve, stroke: css('--ink'), dash: [4 * devicePixelRatio, 3 * devicePixelRatio] }],
        },
        data,
        this.element,
      );
    } else {
      if (this.plot.width !== width) this.plot.setSize({ width, height: 118 });
      this.plot.setData(data);
    }
  }

  redraw() {
    if (!this.args) return;
    this.plot?.destroy();
    this.plot = null;
    this.show(...this.args);
  }
}
