// SPDX-License-Identifier: BSD-3-Clause
// The view Time: a row for each chosen task, a bar for each call, an arrow for each message.
import {messages, rowOf, rows} from "./calls.js";
import {button, byId, colour, counted, duration, element, number, penFor, setText, update, visible}
  from "./dom.js";
import {openPanel} from "./panel.js";
import {byRank, describe, filteredTasks, isHelper, programOf, rankName, request, stateOf, store}
  from "./store.js";

const ROWS_MAX = 32, BARS_MAX = 5000, ARROWS_MAX = 2000, FITTED_CALLS = 14;
const AXIS_HEIGHT = 24, ROW_HEIGHT = 36; // as in page.css
const SPAN_US_MIN = 20, SPAN_US_MAX = 300e6;
const WAITING = new Set(["recv", "trecv", "precv", "barrier", "reduce", "gather", "scatter"]);
const WAITING_IN_MPI = new RegExp("^MPI_(M?recv|Wait|M?probe|Sendrecv|Ssend|Barrier|Bcast|Gather|" +
  "Scatter|Reduce|(Ex)?scan|All(gather|reduce|toall)|Neighbor|Win_(fence|wait)|Finalize)", "i");

/** @typedef {import("./calls.js").Span} Span */
/** @typedef {CanvasRenderingContext2D} Pen */

const canvas = byId("time-canvas"), reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
/** @type {Task[]} */
let chosen = [];
let endUs = 0, spanUs = 10e6, width = 1, isFitted = true, hasPausedItself = false;
/** The recording as it was when the user paused.
 * @type {{rows: typeof rows, messages: typeof messages} | null} */
let paused = null;

const shownRow = (/** @type {Task} */ task) =>
  (paused && paused.rows.get(task.id)) || rowOf(task.id);
const xOf = (/** @type {number} */ us) => width + (us - endUs) / spanUs * width;
const clampedX = (/** @type {number} */ us) => Math.max(-2, Math.min(xOf(us), width + 2));
const yOf = (/** @type {number} */ row) => AXIS_HEIGHT + (row + 0.5) * ROW_HEIGHT;
const isInView = (/** @type {Span} */ span) => span.end >= endUs - spanUs && span.begin <= endUs;
const wallUs = (/** @type {number} */ time) => store.last.wall_us - (store.last.now - time) * 1e6;

export const chosenTids = () => chosen.map(task => task.task).join(",");

/** Prefers pinned tasks, then living ones with a recording, then those that sent most. */
function choose() {
  if (paused) return chosen.map(task => store.tasks.get(task.task) || task);
  const rank = (/** @type {Task} */ task) =>
    store.pinned.has(task.task) ? 3 : task.end ? 0 : rows.has(task.id) ? 2 : 1;
  return filteredTasks().filter(task => rows.has(task.id) || (!task.end && task.enrolled !== 0))
    .filter(task => !isHelper(task) || store.pinned.has(task.task))
    .sort((a, b) => rank(b) - rank(a) || (b.messages || 0) - (a.messages || 0))
    .slice(0, ROWS_MAX).sort(byRank);
}

function pause() {
  paused = paused || {messages: new Map(messages), rows: new Map([...rows].map(([tid, row]) =>
    [tid, {calls: [...row.calls], windows: row.windows.map(span => ({...span}))}]))};
}

/** Shows the newest message, and about FITTED_CALLS calls of the busiest task before it. */
function follow() {
  const tids = new Set(chosen.map(task => task.id));
  const lists = chosen.map(task => rowOf(task.id).calls).filter(calls => calls.length);
  const newest = Math.max(0, ...lists.map(calls => calls[calls.length - 1].begin));
  let received = 0;
  for (const message of messages.values())
    if (message.sent && tids.has(message.to)) received = Math.max(received, message.received);
  const lastUs = (received > newest - 2e6 ? received : newest) || store.last.wall_us;
  const fitted = Math.min(10e6, ...chosen.map(shownRow).map(({calls, windows}) => {
    const opened = Math.max(...windows.map(span => span.begin).filter(us => us <= lastUs));
    const before = calls.filter(({begin}) => begin >= opened && begin <= lastUs)
      .slice(-FITTED_CALLS);
    return before.length > 3 ? (lastUs - before[0].begin) * FITTED_CALLS / before.length : Infinity;
  }));
  if (isFitted && (fitted > 2 * spanUs || fitted < spanUs / 2))
    spanUs = Math.max(SPAN_US_MIN, Number(fitted.toPrecision(1)));
  endUs = Math.min(store.last.wall_us, lastUs + spanUs * (spanUs < 2e6 ? 0.02 : 0.5));
  if (reducedMotion.matches && received && !hasPausedItself) {
    hasPausedItself = true;
    pause();
  }
}

/** @param {Pen} pen @param {number} height */
function drawBackground(pen, height) {
  pen.strokeStyle = colour("line");
  for (let x = -height; x < width; x += 9) {
    pen.moveTo(x, height);
    pen.lineTo(x + height - AXIS_HEIGHT, AXIS_HEIGHT);
  }
  pen.stroke();
  pen.fillStyle = colour("dim");
  for (let tick = 0; tick < 5; tick++) {
    pen.fillRect(tick * width / 5, 4, 1, AXIS_HEIGHT - 4);
    pen.fillText(`−${duration(spanUs * (5 - tick) / 5e6)}`, tick * width / 5 + 4, 15);
  }
  pen.textAlign = "right";
  pen.fillText(new Date(endUs / 1000).toLocaleTimeString("en-GB"), width, 15);
  pen.textAlign = "left";
}

/** @param {Wait} wait */
function describeCall(wait) {
  if (wait.mpi) return wait.mpi.replace("waits in ", "");
  if (wait.call) return `${wait.call} ${wait.group || wait.mailbox || ""}`.trim();
  return `${wait.left === undefined ? "recv" : "trecv"} from ${wait.from || "any task"}, ` +
    (wait.tag === undefined ? "any tag" : `tag ${wait.tag}`);
}

/** The call in which the task is blocked, unless the recording has it or a later one.
 * @param {Task} task @returns {Span | null} */
function blockedCall(task) {
  const wait = store.last.waits.find(({task: tid}) => tid === task.task);
  const begin = wallUs(Number(wait && wait.since)), [last] = shownRow(task).calls.slice(-1);
  if (!wait || (last && (last.end === Infinity || last.begin > begin + 1e5))) return null;
  const seconds = Math.round(store.last.now - Number(wait.since));
  return {name: `${describeCall(wait)}, for ${duration(seconds)}`, begin, end: Infinity};
}

/** @param {Task} task */
function remark(task) {
  if (blockedCall(task)) return "";
  if (task.traced) return "Another tracer records this task, so it is left alone.";
  return rows.has(task.id) ? "" : "No new call yet.";
}

/** @param {Pen} pen @param {Task} task @param {number} y @param {number} grain pixels for a bar */
function drawRow(pen, task, y, grain) {
  const [card, green, blue, orange, text] = ["card", "green", "blue", "orange", "text"].map(colour);
  const row = shownRow(task), limit = wallUs(task.ended || store.last.over || store.last.now);
  /** @param {Span} span @param {string} ink @param {number} height */
  const fill = (span, ink, height, inset = 0) => {
    const x = clampedX(span.begin), length = clampedX(Math.min(span.end, limit)) - x;
    pen.fillStyle = ink;
    pen.fillRect(x + inset, y - height / 2, Math.max(length - 2 * inset, grain, 3), height);
    return length;
  };
  for (const span of row.windows.filter(isInView)) {
    fill(span, card, ROW_HEIGHT);
    fill(span, green, 4);
  }
  const blocked = blockedCall(task), calls = blocked ? [...row.calls, blocked] : row.calls;
  let covered = Infinity;
  for (const call of calls.filter(isInView).reverse()) { // a short call stays on top
    if (clampedX(call.begin) > covered) continue;
    const waits = call === blocked || WAITING.has(call.name) || WAITING_IN_MPI.test(call.name);
    const length = fill(call, waits ? blue : orange, 18);
    covered = clampedX(call.begin) - grain;
    if (waits && length > 5) fill(call, card, 15, 1.5);
    pen.fillStyle = waits ? text : "#000";
    const label = [call.name, call.name.split(/[ ,]/)[0]]
      .find(name => length > 7 * name.length + 12);
    if (label) pen.fillText(visible(label), clampedX(call.begin) + 6, y + 4);
  }
  if (!remark(task)) return;
  pen.fillStyle = card;
  pen.fillRect(6, y - 10, pen.measureText(remark(task)).width + 12, 20);
  pen.fillStyle = colour("dim");
  pen.fillText(remark(task), 12, y + 4);
}

/** Returns the number of messages in view.
 * @param {Pen} pen */
function drawArrows(pen) {
  const ys = new Map(chosen.map((task, row) => [task.id, yOf(row)]));
  const selected = parseInt(store.selected.slice(1), 16);
  const all = [...(paused ? paused.messages : messages).values()].filter(m =>
    m.sent && m.sent <= endUs && m.received >= endUs - spanUs && ys.has(m.from) && ys.has(m.to));
  const shown = all.length <= ARROWS_MAX ? all
    : all.filter(m => m.from === selected || m.to === selected).slice(-ARROWS_MAX);
  pen.strokeStyle = colour("dim");
  for (const {from, to, sent, received} of shown) {
    const edge = Math.sign(Number(ys.get(to)) - Number(ys.get(from))) * 9;
    const x = xOf(received), y = Number(ys.get(to)) - edge, fromY = Number(ys.get(from)) + edge;
    const angle = Math.atan2(y - fromY, x - xOf(sent));
    pen.beginPath();
    pen.moveTo(xOf(sent), fromY);
    pen.lineTo(x, y);
    for (const side of [-0.45, 0.45]) {
      pen.moveTo(x, y);
      pen.lineTo(x - 7 * Math.cos(angle + side), y - 7 * Math.sin(angle + side));
    }
    pen.stroke();
  }
  return all.length;
}

/** @param {number} factor */
function zoom(factor) {
  const before = spanUs;
  isFitted = false;
  spanUs = Math.max(SPAN_US_MIN, Math.min(spanUs * factor, SPAN_US_MAX));
  endUs += (spanUs - before) / 2;
  drawTime();
}

/** @param {number} part of the width */
function pan(part) {
  pause();
  endUs += part * spanUs;
  drawTime();
}

function togglePause() {
  if (paused) paused = null;
  else pause();
  drawTime();
}

function fit() {
  isFitted = true;
  paused = null;
  drawTime();
}

async function save() {
  const href = URL.createObjectURL(await (await request("run.json")).blob());
  element("a", "", {href, download: "run.json"}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/** @param {Span[][]} inView the calls of each row */
function drawControls(inView) {
  update(byId("time-tools"), [
    button("Pause", togglePause, {"aria-pressed": `${Boolean(paused)}`}),
    button("Zoom in", () => zoom(0.5)), button("Zoom out", () => zoom(2)), button("Fit", fit),
    button("Earlier", () => pan(-0.5)), button("Later", () => pan(0.5)),
    button("Save", save, {title: "run.json, for Perfetto"})]);
  update(byId("time-rows"), chosen.map(task => button(
    `${rankName(task) || task.task} ${programOf(task)}`,
    () => openPanel(task.task), {title: describe(task), "data-state": stateOf(task)})));
  update(byId("time-table"), [
    element("tr", ["Task", "Calls in view", "Kinds"].map(text => element("th", text))),
    ...chosen.map((task, row) => element("tr", [describe(task), number(inView[row].length),
      remark(task) || [...new Set([...inView[row], blockedCall(task)]
        .flatMap(call => call ? [call.name] : []))].join(", "),
    ].map(text => element("td", text))))]);
}

export function drawTime() {
  chosen = choose();
  if (!paused) follow();
  const inView = chosen.map(task => shownRow(task).calls.filter(isInView));
  const bars = inView.reduce((sum, calls) => sum + calls.length, 0);
  const height = AXIS_HEIGHT + Math.max(chosen.length, 1) * ROW_HEIGHT;
  drawControls(inView);
  width = canvas.clientWidth;
  const pen = penFor(canvas, width, height);
  const grain = bars > BARS_MAX ? Math.ceil(width * chosen.length / BARS_MAX) : 0;
  drawBackground(pen, height);
  chosen.forEach((task, row) => drawRow(pen, task, yOf(row), grain));
  const arrows = drawArrows(pen);
  setText(byId("time-note"), `${counted(bars, "call")} and ${counted(arrows, "message")} in ` +
    `${duration(spanUs / 1e6)}. ` + (arrows > ARROWS_MAX ? "Zoom in or select a task to see arrows."
    : `At most ${ROWS_MAX} tasks are recorded; choose them with the filter.`));
}

canvas.onpointermove = (/** @type {PointerEvent} */ event) =>
  event.buttons === 1 && pan(-event.movementX / width);
canvas.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  const action = {"ArrowLeft": () => pan(-0.2), "ArrowRight": () => pan(0.2),
    "+": () => zoom(0.5), "-": () => zoom(2), " ": togglePause}[event.key];
  if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
};
