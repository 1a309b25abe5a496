// SPDX-License-Identifier: BSD-3-Clause
// The list "Needs a look", worst first, and the title that names the worst.
import {taskButtons} from "./actions.js";
import {button, byId, bytes, counted, element, groupBy, setText, update} from "./dom.js";
import {openPanel} from "./panel.js";
import {ago, describe, hostKey, livingHosts, livingTasks, redraw, shownHosts, store}
  from "./store.js";

const QUEUED_BYTES_MAX = 100e6, SHOWN_MAX = 20, NAMED_MAX = 4, SPEAK_EVERY_MS = 10000;
let spokenMs = -Infinity;

/** @typedef {{title: string, text: string, buttons: () => HTMLElement[]}} Problem */

const dismissButton = (/** @type {string[]} */ keys) => button("dismiss", () => {
  keys.forEach(key => store.dismissed.add(key));
  redraw();
});

/** @param {string[]} tids */
function named(tids) {
  const names = tids.slice(0, NAMED_MAX).map(tid => {
    const task = store.tasks.get(tid);
    return task ? describe(task) : tid;
  });
  return names.join(", ") + (tids.length > NAMED_MAX ? ` and ${tids.length - NAMED_MAX} more` : "");
}

/** @param {Host} host @returns {Problem} */
function absentHost(host) {
  const title = `host ${host.name} is ${host.state}`;
  if (host.state === "silent")
    return {title, text: `Its last answer came ${ago(host.at)}.`, buttons: () => []};
  const tids = [...store.tasks.values()]
    .filter(task => task.host === host.name && task.end === "lost").map(task => task.task);
  return {title, text: `It was removed ${ago(host.at)}, with ${counted(tids.length, "task")}.`,
    buttons: () => [dismissButton([hostKey(host), ...tids])]};
}

/** @param {string[]} tids @returns {Problem} */
const deadlock = tids => ({
  title: tids.length > 1 ? `${tids.length} tasks wait for each other` : "a task waits for itself",
  text: named(tids),
  buttons: () => taskButtons(tids),
});

/** Tasks of one program that failed alike make one problem.
 * @returns {Problem[]} */
function failures() {
  const failed = [...store.tasks.values()]
    .filter(task => task.end === "failed" && !store.dismissed.has(task.task))
    .sort((a, b) => Number(b.ended) - Number(a.ended));
  return [...groupBy(failed, task => `${task.how} ${task.name}`).values()].map(tasks => ({
    title: `${counted(tasks.length, "task")} failed`,
    text: `${named(tasks.map(task => task.task))} ended ${ago(tasks[0].ended)}: ${tasks[0].how}`,
    buttons: () => [button("output", () => openPanel(tasks[0].task)),
      dismissButton(tasks.map(task => task.task))],
  }));
}

/** @param {Barrier} barrier @returns {Problem} */
function lateBarrier(barrier) {
  const missing = barrier.missing.split(" ").filter(Boolean);
  return {
    title: `barrier “${barrier.group}” is not full`,
    text: `${barrier.came} of ${barrier.count} have come. ` +
      (missing.length ? `Missing: ${named(missing)}` : "The group has too few members."),
    buttons: () => missing.length ? taskButtons(missing) : [],
  };
}

/** @param {Host} host @returns {Problem} */
const longQueue = host => ({
  title: `${bytes(Number(host.queued_bytes))} are queued on ${host.name}`,
  text: "Messages are sent faster than they are received.",
  buttons: () => [],
});

/** @param {string} trouble "" if all is well */
function drawTitle(trouble) {
  const summary = [store.last.name, counted(livingHosts().length, "host"),
    counted(livingTasks().length, "task"), ""].join(" · ");
  const verdict = trouble || "all well";
  setText(byId("summary"), summary);
  setText(byId("verdict"), verdict);
  byId("verdict").className = trouble && "bad";
  document.title = summary + verdict;
  if (performance.now() < spokenMs + SPEAK_EVERY_MS) return;
  spokenMs = performance.now();
  setText(byId("spoken"), store.last.over ? `${summary}ended` : document.title);
}

export function drawProblems() {
  const problems = [
    ...shownHosts().filter(host => host.state !== "well").map(absentHost),
    ...store.last.cycles.map(deadlock),
    ...failures(),
    ...store.last.barriers.map(lateBarrier),
    ...livingHosts().filter(host => Number(host.queued_bytes) > QUEUED_BYTES_MAX).map(longQueue),
  ];
  const items = problems.slice(0, SHOWN_MAX).map(problem => element("li", [
    element("p", [element("strong", problem.title)]), element("p", problem.text),
    element("div", problem.buttons(), {class: "bar"})], {class: "bad"}));
  if (problems.length > SHOWN_MAX)
    items.push(element("li", `and ${problems.length - SHOWN_MAX} more`));
  update(byId("problems"), items.length ? items : [element("li", "Nothing.", {class: "dim"})]);
  if (byId("notice").textContent) drawTitle("not connected");
  else if (store.last.over) drawTitle(`ended ${ago(store.last.over)}`);
  else drawTitle(problems.length ? problems[0].title : "");
}
