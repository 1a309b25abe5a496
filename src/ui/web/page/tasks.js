// SPDX-License-Identifier: BSD-3-Clause
// The view Tasks: a sorted table of which only the visible rows exist.
import {button, byId, bytes, counted, duration, element, number, setText, update} from "./dom.js";
import {openPanel} from "./panel.js";
import {cpuOf, filteredTasks, labelOf, stateOf} from "./store.js";

const ROW_HEIGHT = 26; // as in page.css
/** Heading, sort key and text.
 * @type {[string, (task: Task) => string | number, (task: Task) => string][]} */
const COLUMNS = [
  ["Task", task => task.id + (task.end === "ended" ? 2 ** 32 : 0), task => task.task],
  ["Program", task => labelOf(task).replace(/\d+/g, digits => digits.padStart(9, "0")), labelOf],
  ["Host", task => task.host, task => task.host],
  ["State", stateOf, task => task.end === "failed" ? `failed: ${task.how}` : stateOf(task)],
  ["CPU", cpuOf, task => duration(cpuOf(task))],
  ["Memory", task => task.memory_kib, task => bytes(task.memory_kib * 1024)],
  ["Messages", task => task.messages || 0, task => task.messages ? number(task.messages) : "–"],
  ["Sent", task => task.bytes || 0, task => task.messages ? bytes(task.bytes || 0) : "–"],
];

const table = byId("table"), body = byId("table-body");
/** @type {Task[]} */
let rows = [];
let sortColumn = 0, direction = 1, cursor = 0;

/** @param {Task} task @param {number} index */
function rowElement(task, index) {
  const cells = COLUMNS.map(([, , textOf]) => element("span", textOf(task), {role: "gridcell"}));
  cells[3].dataset.state = stateOf(task);
  const row = element("div", cells, {role: "row", "aria-rowindex": index + 2});
  if (index === cursor) row.id = "active-row";
  row.onclick = () => {
    cursor = index;
    openPanel(task.task);
  };
  return row;
}

function drawRows() {
  const count = Math.ceil(table.clientHeight / ROW_HEIGHT) + 1;
  const first = Math.max(0, Math.min(Math.floor(table.scrollTop / ROW_HEIGHT),
    rows.length - count));
  body.style.height = `${rows.length * ROW_HEIGHT}px`;
  body.style.paddingTop = `${first * ROW_HEIGHT}px`;
  update(body, rows.slice(first, first + count).map((task, i) => rowElement(task, first + i)));
  table.setAttribute("aria-activedescendant", "active-row");
}

/** @param {number} column */
function heading(column) {
  const order = column !== sortColumn ? "none" : direction > 0 ? "ascending" : "descending";
  return element("span", [button(COLUMNS[column][0], () => {
    direction = column === sortColumn ? -direction : column > 3 ? -1 : 1;
    sortColumn = column;
    drawTasks();
  })], {role: "columnheader", "aria-sort": order});
}

export function drawTasks() {
  rows = filteredTasks().map(task => ({task, key: COLUMNS[sortColumn][1](task)}))
    .sort((a, b) => a.key < b.key ? -direction : a.key > b.key ? direction : 0)
    .map(row => row.task);
  cursor = Math.max(0, Math.min(cursor, rows.length - 1));
  const ended = rows.filter(task => task.end).length;
  setText(byId("tasks-count"), `${counted(rows.length - ended, "task")}, ${number(ended)} ended`);
  table.setAttribute("aria-rowcount", `${rows.length + 1}`);
  update(byId("table-head"), [...COLUMNS.keys()].map(heading));
  drawRows();
}

table.onscroll = drawRows;
table.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  if (event.target !== table || !rows.length) return;
  if (event.key === "Enter") openPanel(rows[cursor].task);
  const page = Math.floor(table.clientHeight / ROW_HEIGHT) - 2;
  const step = {ArrowUp: -1, ArrowDown: 1, PageUp: -page, PageDown: page, Home: -Infinity,
    End: Infinity}[event.key];
  if (!step) return;
  event.preventDefault();
  cursor = Math.max(0, Math.min(cursor + step, rows.length - 1));
  table.scrollTop =
    Math.min(Math.max(table.scrollTop, (cursor - page) * ROW_HEIGHT), cursor * ROW_HEIGHT);
  drawRows();
};
