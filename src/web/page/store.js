// SPDX-License-Identifier: BSD-3-Clause
// The page's copy of the server's model, the user's choices, and the requests.
import {duration} from "./dom.js";

const LINES_MAX = 5000;
export const HISTORY_S = 300;

export const store = {
  /** The last answer.
   * @type {Now} */
  last: {serial: 0, forgotten: 0, now: 0, wall_us: 0, over: 0, name: "", hosts: [], tasks: [],
    cycles: [], barriers: [], counts: [], lines: [], events: []},
  /** @type {Map<string, Task>} */
  tasks: new Map(),
  /** @type {Set<string>} */
  deadlocked: new Set(),
  /** Failed tasks and lost hosts that the user has seen.
   * @type {Set<string>} */
  dismissed: new Set(),
  /** @type {number[][]} */
  counts: [],
  /** @type {string[][]} */
  lines: [],
  /** Tasks that the user added to the Time view.
   * @type {Set<string>} */
  pinned: new Set(),
  /** @type {string[]} */
  filter: [],
  view: "machine",
  selected: "",
};

export const redraw = () => dispatchEvent(new Event("redraw"));

/** Throws a sentence for the user after a failure.
 * @param {string} path @param {object} [body] */
export async function request(path, body) {
  const response = await fetch(path, {
    method: body ? "POST" : "GET",
    body: JSON.stringify(body),
    headers: {Authorization: `Bearer ${sessionStorage.getItem("key")}`},
    referrerPolicy: "same-origin", // under no-referrer some browsers send "Origin: null"
  }).catch(() => {
    throw "pvm web does not answer. Start it again with `pvm web` and open the new address.";
  });
  if (!response.ok) throw (await response.text()).trim();
  return response;
}

/** @param {Now} now */
export function merge(now) {
  for (const task of now.tasks) store.tasks.set(task.task, task);
  if (now.forgotten !== store.last.forgotten)
    for (const task of store.tasks.values())
      if (task.serial && task.serial <= now.forgotten) store.tasks.delete(task.task);
  store.deadlocked = new Set(now.cycles.flat());
  store.counts = store.counts.concat(now.counts).slice(-HISTORY_S);
  store.lines = store.lines.concat(now.lines).slice(-LINES_MAX);
  store.last = now;
}

export const ago = (time = 0) => `${duration(Math.round(store.last.now - time))} ago`;
export const stateOf = (/** @type {Task} */ task) =>
  task.end || (store.deadlocked.has(task.task) ? "deadlocked" : task.state || "unknown");
export const programOf = (/** @type {Task} */ task) =>
  task.name.slice(task.name.lastIndexOf("/") + 1);
export const cpuOf = (/** @type {Task} */ task) =>
  task.cpu || (task.user || 0) + (task.system || 0);
export const describe = (/** @type {Task} */ task) =>
  `${task.task} “${programOf(task)}” on ${task.host}`;
export const hostKey = (/** @type {Host} */ host) => `${host.name} ${host.at}`;
export const livingTasks = () => [...store.tasks.values()].filter(task => !task.end);
export const livingHosts = () =>
  store.last.hosts.filter(host => host.state === "well" || host.state === "silent");

/** The living hosts, and the lost ones until they return or are dismissed. */
export const shownHosts = () =>
  [...new Map(store.last.hosts.map(host => [host.name, host])).values()]
    .filter(host => host.state !== "deleted" && !store.dismissed.has(hostKey(host)));

export const matches = (/** @type {string} */ text) =>
  store.filter.every(word => text.toLowerCase().includes(word));

/** The tasks that pass the filter, by tid. */
export const filteredTasks = () => [...store.tasks.values()]
  .filter(task => !store.filter.length ||
    matches(`${task.task} ${task.name} ${task.host} ${stateOf(task)} ${task.how || ""}`))
  .sort((a, b) => a.id - b.id);
