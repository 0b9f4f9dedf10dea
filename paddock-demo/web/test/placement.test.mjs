import assert from 'node:assert/strict';
import test from 'node:test';
import { SIGN_RADIUS, placeSigns } from '../src/placement.js';

/** @type {(kind: string, ...xs: number[]) => {kind: string, x: number}[]} */
const at = (kind, ...xs) => xs.map((x) => ({ kind, x }));

test('nearby events share the sign of the earliest, in whatever order they arrived', () => {
  const signs = placeSigns(at('stale', 105, 100, 109, 110), 500);
  assert.deepEqual(signs.map(({ x, count, row }) => [x, count, row]), [[100, 3, 0], [110, 1, 0]]);
});

test('the room for a count ends at the next sign in its row, or at the edge', () => {
  const signs = placeSigns([...at('stale', 100, 130), ...at('lost', 101)], 200);
  assert.deepEqual(signs.map(({ row, room }) => [row, Math.round(room + SIGN_RADIUS)]), [[0, 26], [1, 99], [0, 70]]);
});
