// Says in plain words what an event of the timeline means.

/**
 * The words for each event that has a sign. Where an event's detail is an outcome, each outcome has its own.
 * @type {Record<string, string | Record<string, string>>}
 */
const WORDS = {
  Miss: 'miss',
  StaleServed: 'stale value served',
  OutageServed: 'value served from memory during a Redis outage',
  Stored: 'value stored in the cache',
  FillEnded: {
    STORED: 'value stored under the lease',
    STORED_LATE: 'value stored late, without the lease',
    SUPERSEDED: 'value rejected, because another load had stored one',
    INVALIDATED: 'value rejected, because the key was invalidated',
    REFUSED: 'value rejected, because Redis is out of memory',
    DISCARDED: 'value discarded, because its load began just after an invalidation',
    AWAITED: 'value held back until it is checked',
    UNKNOWN: 'value sent, but Redis did not reply',
  },
  LeaseLost: {
    'ran out': 'lease expired',
    LOST: 'lease lost to another load',
    INVALIDATED: 'lease revoked by an invalidation',
  },
  LeaseDoubted: 'lease expired by the clock of its holder, but Redis renewed it',
  Degraded: {
    FAILED: 'caller got an error',
    FALLBACK: 'caller got its fallback value',
    LOAD: 'caller started an extra load',
    STALE: 'caller got a stale value instead of a fresh one',
  },
  SourceOverloaded: 'overload detected',
  Invalidated: 'key invalidated',
  WriteAccepted: 'write accepted',
  WriteRefused: 'write refused',
  AcquireRefused: 'lock refused',
  LockFreed: 'lock release',
  Killed: 'killed',
  Paused: 'paused',
  Resumed: 'resumed',
  Promoted: 'failover',
  SlotMoves: 'slot starts to move',
  SlotMoved: 'slot moved',
  ClockJumped: 'clock jumped',
};

/**
 * @param {{name: string, detail?: ?string}} mark
 * @returns {string}
 */
export function describe({ name, detail }) {
  const words = WORDS[name];
  if (typeof words !== 'string') return words[detail ?? 'UNKNOWN'];
  return detail ? `${words} (${detail})` : words;
}
