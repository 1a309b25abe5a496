// SPDX-License-Identifier: BSD-3-Clause
// Turns trace events into calls, recorded windows and messages. Times are microseconds since 1970.

const CALLS_MAX = 5000, MESSAGES_MAX = 20000, ROWS_MAX = 128;

/** @typedef {{name: string, begin: number, end: number}} Span an open one ends at Infinity */
/** @typedef {{calls: Span[], windows: Span[]}} Row */
/** @typedef {{from: number, to: number, sent: number, received: number}} Message 0 = not seen */

/** @type {Map<number, Row>} */
export const rows = new Map();
/** @type {Map<string, Message>} */
export const messages = new Map();

/** @param {number} tid @returns {Row} */
export const rowOf = tid => rows.get(tid) || {calls: [], windows: []};

const isOpen = (/** @type {Span[]} */ spans) =>
  spans.length > 0 && spans[spans.length - 1].end === Infinity;

/** @param {Span[]} spans @param {number} time */
function close(spans, time) {
  if (isOpen(spans)) spans[spans.length - 1].end = time;
}

/** @param {TraceEvent} event */
function addCall([tid, step, name, time]) {
  const row = rowOf(tid);
  rows.set(tid, row);
  close(row.calls, time);
  if (step === 0 || name === "exit") return close(row.windows, time);
  if (!isOpen(row.windows)) row.windows.push({name: "", begin: time, end: Infinity});
  if (step === 1) row.calls.push({name, begin: time, end: Infinity});
}

/** @param {TraceEvent} event */
function add(event) {
  const [tid, step, , time, ...peers] = event;
  if (step !== 3) addCall(event);
  for (let i = 0; i < peers.length; i += 2) {
    const [from, to] = peers[i] > 0 ? [tid, peers[i]] : [-peers[i], tid];
    const key = `${from} ${to} ${peers[i + 1]}`;
    const message = messages.get(key) || {from, to, sent: 0, received: 0};
    message[peers[i] > 0 ? "sent" : "received"] = time;
    messages.set(key, message);
  }
}

/** @param {Map<unknown, unknown>} map @param {number} size */
function dropOldest(map, size) {
  for (const key of map.keys()) {
    if (map.size <= size) return;
    map.delete(key);
  }
}

/** @param {TraceEvent[]} events */
export function addEvents(events) {
  events.forEach(add);
  dropOldest(messages, MESSAGES_MAX);
  dropOldest(rows, ROWS_MAX);
  for (const row of rows.values()) {
    if (row.calls.length <= CALLS_MAX) continue;
    row.calls = row.calls.slice(-CALLS_MAX);
    const oldest = row.calls[0].begin;
    row.windows = row.windows.filter(span => span.end >= oldest);
    for (const span of row.windows) span.begin = Math.max(span.begin, oldest);
  }
}
