// What a run has told so far, as the charts need it. Nothing is added to what was told: times are
// those of the marks, counted from the first question.

const MS = 1000;

const SIGN_ORDER = ['miss', 'stale', 'accepted', 'refused', 'unknown', 'doubted', 'lost', 'degraded', 'overloaded', 'invalidated', 'killed', 'paused', 'resumed', 'moved', 'freed'];

/** Outcomes of a fill after which the value is stored. */
const ACCEPTED = new Set(['STORED', 'STORED_LATE']);

export function milliseconds(ms) {
  return Math.abs(ms) >= 10_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms)} ms`;
}

export class RunModel {
  /** A run that reads has callers in processes; one about leases has holders only. */
  constructor(settings, reads = true) {
    this.settings = settings;
    this.reads = reads;
    this.lines = [];
    this.state = 'waiting';
    this.progress = '';
    this.error = null;
    this.row = null;
    this.cut = false;
    this.stopped = false;
    this.closed = false;
    this.disconnected = false;
    this.attempts = 0;
    this.clear();
  }

  clear() {
    this.marks = [];
    this.loads = new Map();
    this.loadList = [];
    this.leases = new Map();
    this.leaseList = [];
    this.pauses = [];
    this.answers = [];
    this.questions = [];
    this.begunAt = 0;
    this.handWrittenAt = 0;
    this.origin = 0;
    this.end = 0;
    this.lockMillis = 0;
    this.laneNames = new Map();
    for (let p = 0; this.reads && p < this.settings.processes; p++) this.laneNames.set(`p${p}`, `process ${p}`);
  }

  add(line) {
    switch (line.t) {
      case 'begun':
        this.clear();
        this.lines = [line];
        this.attempts++;
        this.state = 'running';
        this.begunAt = line.at;
        return;
      case 'mark':
        this.lines.push(line);
        this.mark(line);
        return;
      case 'progress':
        this.state = 'waiting';
        this.progress = line.text;
        return;
      case 'row':
        this.lines.push(line);
        this.row = line.row;
        this.closeUnusedLeases();
        return;
      case 'error':
        this.lines.push(line);
        this.error = line.text;
        return;
      case 'cut':
      case 'stopped':
      case 'closed':
      case 'disconnected':
        this.lines.push(line);
        this[line.t] = true;
        return;
      case 'end':
        this.state = this.error ? 'failed' : 'done';
        return;
      default:
    }
  }

  /** What there is to say about the run itself, and whether it is busy, done, stopped or failed. */
  status() {
    if (this.closed) return ['The lab has ended, and this run with it.', 'failed'];
    if (this.disconnected) return ['The connection to the lab is lost. Is ./paddock lab still running?', 'failed'];
    if (this.stopped) return ['Stopped.', 'stopped'];
    if (this.error) return [`Failed: ${this.error}`, 'failed'];
    if (this.state === 'done') return [`Done in ${milliseconds(this.duration())}.${this.cut ? ' The event limit was reached; later events are not shown.' : ''}`, 'done'];
    if (this.state === 'running') return [`Running${this.attempts > 1 ? `, attempt ${this.attempts}: a process stalled in the previous one` : ''}…`, 'busy'];
    return [this.progress || 'Preparing the run.', 'busy'];
  }

  /** Which bars, areas and signs occur, by the names of their keys. */
  keys() {
    const some = (list, test) => list.some(test);
    const lock = this.lockMillis * MS;
    const leaseBars = this.leaseList.flatMap((lease) => this.barsOf(lease));
    const bars = {
      load: this.loadList.length,
      failed: some(this.loadList, (l) => l.failed || l.killed),
      late: lock > 0 && some(this.loadList, (l) => (l.ended || l.killed || this.end) - l.began > lock),
      waiting: this.questions.length,
      lease: this.leaseList.length,
      expiring: some(leaseBars, (bar) => bar.kind === 'expiring'),
      lapsed: some(leaseBars, (bar) => bar.kind === 'lapsed'),
      dead: this.pauses.length,
    };
    const signs = new Set(this.marks.map((m) => m.kind));
    return [...Object.keys(bars).filter((key) => bars[key]), ...SIGN_ORDER.filter((kind) => signs.has(kind))];
  }

  /**
   * Returns the stretches of a lease, by the names of their keys, with times in microseconds. A
   * holder learns of a loss late, or never, so its own events do not say when the lease ended. It
   * has ended at the latest when Redis grants the next one.
   */
  barsOf(lease) {
    const successors = this.leaseList.filter((l) => l.cell === lease.cell && l.began > lease.began);
    const over = Math.min(lease.lost || lease.ended || Infinity, ...successors.map((l) => l.began));
    const pause = this.pauses.find((p) => p.lane === lease.lane && p.from >= lease.began && p.from < over);
    const heldUntil = Math.min(over, this.end);
    const bars = [];
    let lapsedFrom = over;
    if (pause) {
      const lastRenewal = lease.renewed.findLast((at) => at <= pause.from) ?? lease.began;
      const expiry = lastRenewal + this.settings.leaseMillis * MS;
      const regained = pause.to < expiry ? pause.to : lease.renewed.find((at) => at >= pause.to);
      bars.push({ kind: 'expiring', from: pause.from, to: Math.min(over, expiry, pause.to) });
      if (regained && regained < over) bars.push({ kind: 'lease', from: regained, to: heldUntil });
      else lapsedFrom = pause.to;
    }
    bars.push({ kind: 'lapsed', from: lapsedFrom, to: lease.ended });
    const held = { kind: 'lease', from: lease.began, to: pause?.from ?? heldUntil };
    return [held, ...bars.filter((bar) => bar.to > bar.from)];
  }

  /** Milliseconds since the first question; without any, since the run began. */
  time(micros) {
    return (micros - (this.origin || this.begunAt)) / MS;
  }

  mark(m) {
    if (m.k === 'HandWrittenBegan') {
      this.handWrittenAt = m.at;
      return;
    }
    const lane = m.p >= 0 ? `p${m.p}` : m.c;
    if (!this.laneNames.has(lane)) this.laneNames.set(lane, m.p >= 0 ? `process ${m.p}` : m.c);
    if (m.k === 'Asked') {
      if (!this.origin || m.at < this.origin) this.origin = m.at;
      this.questions.push({ lane, at: m.at });
    } else if (m.k === 'Answered') {
      this.answers.push({ lane, at: m.at, since: m.since, version: m.v, error: m.d });
    } else if (m.k === 'LoadBegan') {
      const load = { lane, version: m.v, began: m.at, asked: m.since, ended: 0, failed: false, cell: m.c };
      this.loads.set(m.v, load);
      this.loadList.push(load);
    } else if (m.k === 'LoadEnded') {
      const load = this.loads.get(m.v);
      if (load) {
        load.ended = m.at;
        load.failed = m.d === 'failed';
      }
    } else {
      this.other(m, lane);
    }
    this.end = Math.max(this.end, m.at);
  }

  other(m, lane) {
    const key = `${lane} ${m.c}`;
    const lease = this.leases.get(key);
    switch (m.k) {
      case 'LeaseGranted': {
        const granted = { lane, cell: m.c, began: m.at, renewed: [], ended: 0, lost: 0 };
        this.leases.set(key, granted);
        this.leaseList.push(granted);
        break;
      }
      case 'LockTaken':
        // One with a time to live: it may run out under a load.
        if (m.d && m.d.endsWith(' ms')) this.lockMillis = Number.parseInt(m.d, 10);
        break;
      case 'LeaseRenewed':
        if (lease) lease.renewed.push(m.at);
        if (lease?.lost) this.reprieve(lease);
        break;
      case 'LeaseLost':
        if (lease && !lease.lost) lease.lost = m.at;
        break;
      case 'LeaseEnded':
        if (lease && !lease.ended) lease.ended = m.at;
        this.leases.delete(key);
        break;
      case 'Killed':
        if (m.p >= 0) {
          for (const each of this.leaseList) {
            if (each.lane === lane && !each.ended) each.killed = m.at;
          }
          for (const load of this.loadList) {
            if (load.lane === lane && !load.ended) load.killed = m.at;
          }
          this.pauses.push({ lane, from: m.at, to: Infinity, dead: true });
        }
        break;
      case 'Paused':
        if (m.c !== 'source') this.pauses.push({ lane, from: m.at, to: Infinity, dead: false });
        break;
      case 'Resumed':
        for (const pause of this.pauses) if (pause.lane === lane && !pause.dead) pause.to = Math.min(pause.to, m.at);
        break;
      default:
    }
    const kind = kindOf(m);
    if (kind) this.marks.push({ lane, at: m.at, since: m.since, kind, name: m.k, detail: m.d, cell: m.c });
  }

  /** A fill lease that is released before its load starts has no LeaseEnded. */
  closeUnusedLeases() {
    for (const lease of this.reads ? this.leaseList : []) {
      if (!lease.ended && !lease.lost && !lease.killed && !lease.renewed.length) lease.ended = lease.began;
    }
  }

  /** A holder goes by its own clock. If Redis renews the lease after all, nobody else has had it. */
  reprieve(lease) {
    const sign = this.marks.find((m) => m.kind === 'lost' && m.lane === lease.lane && m.at === lease.lost);
    if (sign?.detail !== 'ran out') return;
    sign.kind = 'doubted';
    sign.name = 'LeaseDoubted';
    sign.detail = null;
    lease.lost = 0;
  }

  /** The time at which all is over, in ms. */
  duration() {
    return Math.max(1, this.end ? this.time(this.end) : 1);
  }

  lanes() {
    return [...this.laneNames.entries()].map(([id, name]) => ({ id, name }));
  }

  /** How many loads had begun and not ended, as steps. */
  loadsAtOnce() {
    return steps(
      this.loadList.map((l) => this.time(l.began)),
      this.loadList.filter((l) => l.ended || l.killed).map((l) => this.time(l.ended || l.killed)),
    );
  }

  /** How many callers of a lane had asked and had no answer, as steps. */
  waiting(lane) {
    const dead = this.pauses.find((p) => p.lane === lane && p.dead);
    const result = steps(
      this.questions.filter((q) => q.lane === lane).map((q) => this.time(q.at)),
      this.answers.filter((a) => a.lane === lane).map((a) => this.time(a.at)),
    );
    if (dead) {
      const at = this.time(dead.from);
      const kept = result.filter((s) => s[0] < at);
      kept.push([at, 0]);
      return kept;
    }
    return result;
  }

  /** Loads that began, per second, in slices of the run. */
  queries(slices) {
    const width = niceWidth(this.duration() / slices);
    const counts = new Map();
    for (const load of this.loadList) {
      const slice = Math.floor(this.time(load.began) / width);
      counts.set(slice, (counts.get(slice) ?? 0) + 1);
    }
    const x = [];
    const y = [];
    for (let i = 0; i * width <= this.duration(); i++) {
      x.push((i + 0.5) * width);
      y.push(((counts.get(i) ?? 0) * 1000) / width);
    }
    return { x, y, width };
  }

  /**
   * Returns the sorted response times in ms, and how many reads could have got a value: all but
   * those that were waiting when their process was killed. A read without a value has no time.
   * @param {boolean} handWritten whether to count the run's hand-written half, or the rest of it
   */
  responses(handWritten) {
    const counted = (askedAt) => handWritten === (this.handWrittenAt > 0 && askedAt >= this.handWrittenAt);
    const killed = new Set(this.pauses.filter((p) => p.dead).map((p) => p.lane));
    const answers = this.answers.filter((a) => counted(a.since));
    return {
      times: answers.filter((a) => a.version).map((a) => (a.at - a.since) / MS).sort((a, b) => a - b),
      reads: this.questions.filter((q) => counted(q.at) && !killed.has(q.lane)).length + answers.filter((a) => killed.has(a.lane)).length,
    };
  }

  /** The longest response time, in ms. */
  slowestAnswer() {
    return Math.max(...[false, true].map((handWritten) => this.responses(handWritten).times.at(-1) ?? 0));
  }

  counts() {
    const counts = { loads: this.loadList.length, answers: this.answers.length, questions: this.questions.length };
    counts.atOnce = this.loadsAtOnce().reduce((most, s) => Math.max(most, s[1]), 0);
    for (const mark of this.marks) counts[mark.kind] = (counts[mark.kind] ?? 0) + 1;
    counts.leases = this.leaseList.length;
    return counts;
  }
}

/** Which sign a mark gets; null for none. */
export function kindOf(m) {
  switch (m.k) {
    case 'Miss':
      return 'miss';
    case 'StaleServed':
    case 'OutageServed':
      return 'stale';
    case 'FillEnded':
      return m.d === 'UNKNOWN' || m.d === null ? 'unknown' : ACCEPTED.has(m.d) ? 'accepted' : 'refused';
    case 'Stored':
    case 'WriteAccepted':
      return 'accepted';
    case 'WriteRefused':
    case 'AcquireRefused':
      return 'refused';
    case 'LeaseLost':
      return 'lost';
    case 'Invalidated':
      return 'invalidated';
    case 'Killed':
      return 'killed';
    case 'Paused':
      return 'paused';
    case 'Resumed':
    case 'Promoted':
    case 'SlotMoved':
      return 'resumed';
    case 'SlotMoves':
    case 'ClockJumped':
      return 'moved';
    case 'Degraded':
      return 'degraded';
    case 'SourceOverloaded':
      return 'overloaded';
    case 'LockFreed':
      return 'freed';
    default:
      return null;
  }
}

/** Steps of a count that goes up and down at the given times: [time, count from then on]. */
export function steps(ups, downs) {
  const all = ups.map((t) => [t, 1]).concat(downs.map((t) => [t, -1]));
  // One that begins as another ends does not overlap it.
  all.sort((a, b) => a[0] - b[0] || a[1] - b[1]);
  const result = [];
  let count = 0;
  for (const [t, change] of all) {
    count += change;
    if (result.length && result[result.length - 1][0] === t) result[result.length - 1][1] = count;
    else result.push([t, count]);
  }
  return result;
}

/** The next of 1, 2, 5, 10, ... that is not smaller. */
export function niceWidth(width) {
  let unit = 1;
  while (unit * 10 <= width) unit *= 10;
  for (const factor of [1, 2, 5, 10]) if (unit * factor >= width) return unit * factor;
  return unit * 10;
}

/** Puts bars into rows so that none lie on each other. */
export function pack(bars) {
  const ends = [];
  for (const bar of [...bars].sort((a, b) => a.from - b.from)) {
    let row = ends.findIndex((end) => end <= bar.from);
    if (row < 0) row = ends.push(0) - 1;
    ends[row] = bar.to;
    bar.row = row;
  }
  return ends.length;
}
