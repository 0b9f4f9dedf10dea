// Decides where the signs of a lane stand. A sign never moves along the time axis to make room.
import { pack } from './model.js';

/** Half the width of a sign, in CSS pixels. */
export const SIGN_RADIUS = 4.2;

/**
 * @typedef {object} PlacedSign
 * @property {string} kind
 * @property {number} x the position of the first event that it stands for
 * @property {number} count how many events it stands for
 * @property {number} row 0, unless it would cover a sign of another kind there
 * @property {number} room the free width to its right
 */

/**
 * Gives nearby events of one kind a single sign, and stacks the signs that would overlap.
 * @param {{kind: string, x: number}[]} events with their positions in CSS pixels
 * @param {number} right where the drawing ends
 * @returns {PlacedSign[]}
 */
export function placeSigns(events, right) {
  /** @type {(PlacedSign & {from: number, to: number})[]} */
  const signs = [];
  /** @type {Map<string, PlacedSign>} */
  const latest = new Map();
  for (const { kind, x } of events.toSorted((a, b) => a.x - b.x)) {
    const previous = latest.get(kind);
    // Misses are many and say little, so they share a sign more readily.
    if (previous && x - previous.x < (kind === 'miss' ? 34 : 10)) previous.count++;
    else {
      const sign = { kind, x, count: 1, row: 0, room: 0, from: x - SIGN_RADIUS, to: x + SIGN_RADIUS };
      signs.push(sign);
      latest.set(kind, sign);
    }
  }
  const nextInRow = Array(pack(signs)).fill(right);
  for (const sign of signs.toReversed()) {
    sign.room = nextInRow[sign.row] - sign.to;
    nextInRow[sign.row] = sign.from;
  }
  return signs;
}
