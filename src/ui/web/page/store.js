// SPDX-License-Identifier: BSD-3-Clause
// The page's copy of the server's model, the user's choices, and the requests.
import {duration, groupBy} from "./dom.js";

const LINES_MAX = 5000, JOBS_MAX = 5000;
/** The fields that are missing until a run has answered. */
const NO_REPORT = {command: "", remark: "", orders: [], done: 0, failed: 0, running: 0, total: 0,
  total_final: false, elapsed: 0, rate: null, left: null, running_jobs: [], failures: []};
export const HISTORY_S = 300;

export const store = {
  /** The last answer.
   * @type {Now} */
  last: {serial: 0, forgotten: 0, now: 0, wall_us: 0, over: 0, name: "", hosts: [], tasks: [],
    problems: [], problem_count: 0, failed_jobs: 0, cycles: [], runs: [], waits: [],
    teams: [], counts: [], lines: [], events: [], joined: false},
  /** @type {Map<string, Task>} */
  tasks: new Map(),
  /** @type {Map<string, KeptRun>} */
  runs: new Map(),
  /** @type {Set<string>} */
  deadlocked: new Set(),
  /** The tids of the living `pvm mpirun`.
   * @type {Set<string>} */
  launchers: new Set(),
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
  /** The panel shows this task, */
  selected: "",
  /** or this job.
   * @type {{run: string, job: Job} | null} */
  selectedJob: null,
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

export const hasRanks = (/** @type {Run} */ run) => run.kind === "mpirun";
export const hasJournal = (/** @type {Run} */ run) => Boolean(run.detached) && run.kind === "run";

/** Journal and controller both tell of a job, with slightly different times.
 * @param {Job[]} jobs */
const withoutTwins = jobs => [...groupBy(jobs, job => `${job.job} ${job.outcome}`).values()]
  .map(twins => twins.reduce((old, job) => ({...job, command: job.command || old.command})));

/** @param {RunNews} news @returns {[string, KeptRun]} */
function mergeRun(news) {
  const old = store.runs.get(news.id), kept = /** @type {KeptRun} */ ({...old, ...news});
  const run = {...NO_REPORT, ...kept.run}, all = [...old ? old.jobs : [], ...news.jobs];
  const jobs = (hasJournal(run) ? withoutTwins(all) : all).slice(-JOBS_MAX);
  return [news.id, {...kept, run, jobs}];
}

/** @param {Now} now */
export function merge(now) {
  // An answer that was on its way may have only the changes of a run that has been dismissed since.
  store.runs = new Map(
    now.runs.filter(news => "trouble" in news || store.runs.has(news.id)).map(mergeRun));
  for (const task of now.tasks) store.tasks.set(task.task, task);
  if (now.forgotten !== store.last.forgotten)
    for (const task of store.tasks.values())
      if (task.serial && task.serial <= now.forgotten) store.tasks.delete(task.task);
  store.deadlocked = new Set(now.cycles.flat());
  store.counts = store.counts.concat(now.counts).slice(-HISTORY_S);
  store.lines = store.lines.concat(now.lines).slice(-LINES_MAX);
  store.last = now;
  store.launchers = new Set(liveRuns().filter(hasRanks).map(run => run.tid));
}

export const ago = (time = 0) => `${duration(Math.round(store.last.now - time))} ago`;
export const stateOf = (/** @type {Task} */ task) =>
  task.end || (store.deadlocked.has(task.task) ? "deadlocked" : task.state || "unknown");
export const programOf = (/** @type {Task} */ task) =>
  task.name.slice(task.name.lastIndexOf("/") + 1);
export const isHelper = (/** @type {Task} */ task) =>
  ["pvm run", "pvm-run", "pvm-fs"].includes(programOf(task)) || store.launchers.has(task.task);
export const cpuOf = (/** @type {Task} */ task) =>
  task.cpu || (task.user || 0) + (task.system || 0);
/** As `pvm mpirun` names it; "" for other tasks.
 * @param {Task} task */
export const rankName = ({rank, world}) =>
  rank === undefined ? "" : `rank ${rank}${world ? ` of spawn ${world}` : ""}`;
export const labelOf = (/** @type {Task} */ task) =>
  [programOf(task), rankName(task)].filter(Boolean).join(", ");
/** Ranks stand together and in order, after the other tasks.
 * @param {Task} a @param {Task} b */
export const byRank = (a, b) => (a.run || "").localeCompare(b.run || "") ||
  (a.world || 0) - (b.world || 0) || (a.rank || 0) - (b.rank || 0) || a.id - b.id;
export const describe = (/** @type {Task} */ task) =>
  `${task.task} “${programOf(task)}”${task.run ? ` (${rankName(task)})` : ""} on ${task.host}`;
export const describeJob = (/** @type {Job} */ job) =>
  `${job.command || `job ${job.job}`} on ${job.host}: ${job.outcome} ${job.status}`.trim();
/** @param {string} run @param {Job} job */
export const isSelectedJob = (run, job) => store.selectedJob !== null &&
  store.selectedJob.run === run && store.selectedJob.job.job === job.job &&
  store.selectedJob.job.start === job.start;
/** True while it reports to us. */
export const isLive = (/** @type {KeptRun} */ kept) =>
  !kept.ended && !kept.stored && !store.last.over;
/** @param {KeptRun} kept @param {string} order */
export const takes = (kept, order) =>
  (isLive(kept) || kept.stored) && kept.run.orders.includes(order);
export const liveRuns = () => [...store.runs.values()].filter(isLive).map(kept => kept.run);
export const livingTasks = () => [...store.tasks.values()].filter(task => !task.end);
export const livingHosts = () =>
  store.last.hosts.filter(host => host.state === "well" || host.state === "silent");

/** The living hosts, and the lost ones until they return or are dismissed. */
export const shownHosts = () =>
  [...new Map(store.last.hosts.map(host => [host.name, host])).values()]
    .filter(host => host.state !== "deleted" && !host.dismissed);

export const matches = (/** @type {string} */ text) =>
  store.filter.every(word => text.toLowerCase().includes(word));

/** The tasks that pass the filter, by tid. */
export const filteredTasks = () => [...store.tasks.values()]
  .filter(task => !store.filter.length ||
    matches([task.task, task.name, rankName(task), task.host, stateOf(task), task.how].join(" ")))
  .sort((a, b) => a.id - b.id);
