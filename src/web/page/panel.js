// SPDX-License-Identifier: BSD-3-Clause
// The panel of the selected task.
import {signalButton, taskButtons} from "./actions.js";
import {rowOf} from "./calls.js";
import {button, byId, bytes, counted, duration, setTail, setText, update} from "./dom.js";
import {ago, cpuOf, describe, redraw, request, stateOf, store} from "./store.js";

const CALLS_SHOWN = 6, FETCH_EVERY_MS = 1500;
/** @type {Element | null} */
let opener = null;
let dueMs = 0;

/** @param {Wait} wait */
function describeWait(wait) {
  if (wait.state === "runs") return `${wait.task} is in no call of PVM.`;
  if (wait.state !== "waits") return `${wait.task}: ${wait.state}.`;
  const object = wait.call ? `in ${wait.call} ${wait.group || wait.mailbox || ""}`.trim()
    : `for ${wait.from || "any task"}, ${wait.tag === undefined ? "any tag" : `tag ${wait.tag}`}`;
  return `${wait.task} has waited ${duration(wait.for || 0)} ${object}.` +
    (wait.unread_kinds ? ` Unread: ${wait.unread_kinds}.` : "");
}

/** @param {string} tid @param {Panel} panel */
function showDetails(tid, {chain, output}) {
  if (tid !== store.selected) return;
  setText(byId("panel-chain"), chain.length ? chain.map(describeWait) : "Nothing is known.");
  setTail(byId("panel-output"), (output.trimEnd() || "None has come here.").split(/\r?\n/));
}

/** @param {string} tid */
function fetchDetails(tid) {
  dueMs = Infinity;
  request(`task/${tid}`).then(response => response.json())
    .then(panel => showDetails(tid, panel), error => setText(byId("panel-chain"), `${error}`))
    .then(() => dueMs = performance.now() + FETCH_EVERY_MS);
}

/** @param {string} tid */
export function openPanel(tid) {
  opener = document.activeElement;
  store.selected = tid;
  dueMs = 0;
  setText(byId("panel-chain"), "…");
  setText(byId("panel-output"), "…");
  redraw();
  byId("panel").focus();
}

export function closePanel() {
  store.selected = "";
  redraw();
  if (opener instanceof HTMLElement) opener.focus();
}

const pinButton = (/** @type {string} */ tid) => button("show in Time", () => {
  if (!store.pinned.delete(tid)) {
    store.pinned.add(tid);
    store.view = "time";
  }
  redraw();
}, {"aria-pressed": `${store.pinned.has(tid)}`});

export function drawPanel() {
  const tid = store.selected, task = store.tasks.get(tid);
  byId("panel").hidden = !task;
  if (!task) return;
  setText(byId("panel-title"), describe(task));
  setText(byId("panel-facts"), [
    `State: ${[stateOf(task), task.how, task.end && ago(task.ended)].filter(Boolean).join(", ")}`,
    `Processor time: ${duration(cpuOf(task))}`,
    `Memory: ${bytes(task.memory_kib * 1024)}`,
    task.messages ? `Sent: ${counted(task.messages, "message")}, ${bytes(task.bytes || 0)}` : "",
    task.parent ? `Parent: ${task.parent}` : "",
  ].filter(Boolean));
  const buttons = task.end ? [] : [...taskButtons([tid]), signalButton(tid), pinButton(tid)];
  update(byId("panel-buttons"), [...buttons, button("close", closePanel)]);
  const calls = rowOf(task.id).calls.slice(-CALLS_SHOWN).map(({name, begin, end}) =>
    `pvm_${name}, ${end < Infinity ? duration(Math.max(end - begin, 1) / 1e6) : "under way"}`);
  setText(byId("panel-calls"), calls.length ? calls : "Recorded only while Time shows the task.");
  if (performance.now() >= dueMs) fetchDetails(tid);
}
