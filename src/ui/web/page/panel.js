// SPDX-License-Identifier: BSD-3-Clause
// The panel of the selected task or job.
import {orderButton, signalButton, taskButtons} from "./actions.js";
import {rowOf} from "./calls.js";
import {button, byId, bytes, counted, duration, setTail, setText, update} from "./dom.js";
import {ago, cpuOf, describe, isLive, redraw, request, stateOf, store, takes} from "./store.js";

const CALLS_SHOWN = 6, FETCH_EVERY_MS = 1500;
/** @type {Element | null} */
let opener = null;
let dueMs = 0;

/** @param {Wait} wait */
function describeWait(wait) {
  if (wait.state === "runs") return `${wait.task} is in no call of PVM.`;
  if (wait.state !== "waits") return `${wait.task}: ${wait.state}.`;
  if (wait.mpi) return `${wait.task} ${wait.mpi}, for ${duration(wait.for || 0)}.`;
  const tag = wait.tag === undefined ? "any tag" : `tag ${wait.tag}`;
  const object = wait.call ? `in ${wait.call} ${wait.group || wait.mailbox || ""}`.trim()
    : `for ${wait.from || "any task"}, ${tag}`;
  return `${wait.task} has waited ${duration(wait.for || 0)} ${object}.` +
    (wait.unread_kinds ? ` Unread: ${wait.unread_kinds}.` : "");
}

/** @param {string} tid @param {Panel} panel */
function showDetails(tid, {chain, output}) {
  if (tid !== store.selected) return;
  setText(byId("panel-chain"), chain.length ? chain.map(describeWait) : "Nothing is known.");
  setTail(byId("panel-output"), (output.trimEnd() || "None has arrived here.").split(/\r?\n/));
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
  store.selectedJob = null;
  dueMs = 0;
  setText(byId("panel-chain"), "…");
  setText(byId("panel-output"), "…");
  redraw();
  byId("panel").focus();
}

/** @param {string} run @param {Job} job */
export function openJob(run, job) {
  opener = document.activeElement;
  store.selected = "";
  store.selectedJob = {run, job};
  redraw();
  byId("job").focus();
}

export function closePanel() {
  store.selected = "";
  store.selectedJob = null;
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

/** The latest attempt of |job|. Only the list of failures has last lines.
 * @param {KeptRun} kept @param {Job} job */
const latestOf = (kept, job) => [...kept.stored ? [] : kept.run.running_jobs, ...kept.run.failures,
  ...[...kept.jobs].sort((a, b) => b.start - a.start)].find(other => other.job === job.job) || job;

/** @param {KeptRun} kept @param {Job} job */
function jobButtons(kept, job) {
  const {run} = kept, can = (/** @type {string} */ order) => takes(kept, order);
  if (job.outcome === "succeeded") return [];
  if (job.outcome === "running") return can("cancel") ? [orderButton(run, "cancel", job)] : [];
  return [...can("retry") ? [orderButton(run, "retry", job)] : [],
    ...can("cancel") ? [orderButton(run, "cancel")] : []];
}

function drawJob() {
  const chosen = store.selectedJob, kept = chosen && store.runs.get(chosen.run);
  byId("job").hidden = !kept;
  if (!chosen || !kept) return;
  const job = chosen.job = latestOf(kept, chosen.job), hasFailed = job.outcome === "failed";
  setText(byId("job-title"), `Job ${job.job} of ${kept.run.name}`);
  setText(byId("job-command"), job.command || "It ended while nobody looked.");
  setText(byId("job-facts"), [
    `State: ${job.outcome}${job.status ? `, ${job.status}` : ""}`,
    `Host: ${job.host}`,
    `Time: ${duration(job.seconds)}${job.count > 1 ? ` for ${counted(job.count, "item")}` : ""}`,
    hasFailed && !isLive(kept) && !kept.stored
      ? "Its run has ended and was not detached, so it cannot be retried from here." : "",
  ].filter(Boolean));
  byId("job-end").hidden = !hasFailed;
  setTail(byId("job-output"), ((job.last_lines || "").trimEnd() || "None are known.").split("\n"));
  update(byId("job-buttons"), [...jobButtons(kept, job), button("close", closePanel)]);
}

export function drawPanel() {
  drawJob();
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
    `${name.replace(/^(?!MPI_)/, "pvm_")}, ` +
    `${end < Infinity ? duration(Math.max(end - begin, 1) / 1e6) : "under way"}`);
  setText(byId("panel-calls"), calls.length ? calls : "Recorded only while Time shows the task.");
  if (performance.now() >= dueMs) fetchDetails(tid);
}
