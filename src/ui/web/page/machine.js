// SPDX-License-Identifier: BSD-3-Clause
// The view Machine, with the runs, a box for each host and a cell for each task.
import {button, byId, bytes, colour, counted, element, groupBy, meter, number, penFor, setText,
  update} from "./dom.js";
import {openJob, openPanel} from "./panel.js";
import {drawRuns} from "./runs.js";
import {ago, describe, describeJob, filteredTasks, isHelper, labelOf, liveRuns, matches, programOf,
  redraw, shownHosts, stateOf, store} from "./store.js";

const CELLS_MAX = 10000, LISTED_MAX = 12, MAP_WIDTH_MIN = 700, NAMED_TASKS_MAX = 200;
const JOBS_LISTED_MAX = 6;
const CROSS = "M2 0 5 3 8 0 10 2 7 5 10 8 8 10 5 7 2 10 0 8 3 5 0 2z", DASH = "M0 3h10v4H0z";
/** The colour of each state, and its shape in a square of 10.
 * @type {Record<string, string[]>} */
const LOOKS = {
  "computes": ["green", "M0 0h10v10H0z"],
  "in PVM": ["orange", "M0 5a5 5 0 0 0 10 0A5 5 0 0 0 0 5"],
  "waits": ["blue", "M0 0h10v10H0zM1.25 1.25v7.5h7.5v-7.5z"],
  "starting": ["grey", "M5 0l5 10H0z"],
  "failed": ["red", CROSS],
  "deadlocked": ["red", "M5-1l6 6-6 6-6-6z"],
  "lost": ["red", CROSS],
  "stopped": ["grey", DASH],
  "unknown": ["grey", DASH],
};

const WELL = ["computes", "in PVM", "waits", "starting"];

/** @type {Map<string, Box>} */
const boxes = new Map();
/** @type {Map<string, CanvasPattern>} */
const patterns = new Map();

/** The card of a run stands for its ranks that have ended, and for its helpers unless something is
 * wrong with these.
 * @param {Task} task */
function isShown(task) {
  if (task.end) return task.end !== "ended" && !task.dismissed && !task.run;
  return !isHelper(task) || !WELL.includes(stateOf(task));
}

/** @param {string} host */
const jobsOn = host => liveRuns().flatMap(run =>
  run.running_jobs.filter(job => job.host === host).map(job => ({run, job})));

/** Why runs leave the host idle.
 * @param {string} name */
const exclusionItems = name => liveRuns().flatMap(run => (run.excluded || [])
  .filter(({host}) => host === name)
  .map(({reason}) => element("li", `Gets no jobs from ${run.name}: ${reason}`)));

/** Its running jobs, and its parts in runs.
 * @param {string} host */
function workItems(host) {
  const jobs = jobsOn(host).filter(({job}) => matches(describeJob(job)));
  const items = jobs.slice(0, JOBS_LISTED_MAX).map(({run, job}) => element("li", [
    button(`${run.name}: ${job.command || `job ${job.job}`}`, () => openJob(run.id, job),
      {"data-ink": "blue", "class": "job"})]));
  const runs = liveRuns().filter(run => run.detached || run.kind === "run");
  const parts = [
    jobs.length > items.length ? counted(jobs.length - items.length, "more job") : "",
    ...runs.filter(run => run.host === host).map(run => `controls ${run.name}`),
    ...runs.filter(run => run.standby === host).map(run => `stands by for ${run.name}`)];
  return [...items, ...exclusionItems(host),
    element("li", parts.filter(Boolean).join(", "), {class: "dim"})];
}

/** One fill with a pattern draws a run of equal cells.
 * @param {string} state @param {number} size */
function patternOf(state, size) {
  const key = `${state} ${size} ${devicePixelRatio} ${document.documentElement.className}`;
  const known = patterns.get(key);
  if (known) return known;
  const [ink, shape] = LOOKS[state] || LOOKS.unknown, margin = Math.max(1, Math.floor(size / 9));
  const pen = penFor(element("canvas"), size, size), scale = (size - 2 * margin) / 10;
  pen.transform(scale, 0, 0, scale, margin, margin);
  pen.fillStyle = colour(ink);
  pen.globalAlpha = state === "waits" && size < 18 ? 0.65 : 1; // lets the few others stand out
  pen.fill(new Path2D(shape));
  const pattern = /** @type {CanvasPattern} */ (pen.createPattern(pen.canvas, "repeat"));
  pattern.setTransform(new DOMMatrix().scale(size / pen.canvas.width));
  patterns.set(key, pattern);
  return pattern;
}

/** @param {string} name @param {string} value @param {number} [fraction] */
const factRow = (name, value, fraction) => [
  element("dt", name), element("dd", [element("span", value),
    ...fraction === undefined ? [] : [meter([["grey", fraction]])]])];

/** @param {Host} host @param {number} tasks */
function factsOf({name, cpus, load = 0, ram_bytes: ram, ram_used_bytes: used = 0, gpus, path},
  tasks) {
  const jobs = jobsOn(name).length;
  const work = [jobs && counted(jobs, "job"), tasks && counted(tasks, "task")].filter(Boolean);
  return [
    ...factRow("Load", `${load.toFixed(1)} of ${counted(cpus, "CPU")}`, load / (cpus || 1)),
    ...ram ? factRow("Memory", `${bytes(used)} of ${bytes(ram)}`, used / ram) : [],
    ...factRow("GPUs", gpus === undefined ? "unknown" : `${gpus || "none"}`),
    ...factRow("Path", path || "unknown"),
    ...factRow("Work", work.join(", ") || "none")];
}

class Box {
  constructor() {
    /** @type {Task[]} */
    this.tasks = [];
    this.cursor = 0;
    this.size = 1;
    this.columns = 1;
    this.width = 0;
    this.drawn = "";
    this.head = element("div");
    this.work = element("ul");
    this.list = element("ul");
    this.canvas = element("canvas", "", {role: "application"});
    this.node = element("section", [this.head, this.work, this.canvas, this.list]);
    this.canvas.onfocus = () => this.move(0);
    this.canvas.onblur = () => this.drawCells();
    this.canvas.onkeydown = event => this.onKey(event);
    this.canvas.onclick = event => this.open(this.indexAt(event));
    this.canvas.onmousemove = event => this.canvas.title = this.label(this.indexAt(event));
  }

  /** @param {MouseEvent} event */
  indexAt({offsetX, offsetY}) {
    return Math.floor(offsetY / this.size) * this.columns +
      Math.min(Math.floor(offsetX / this.size), this.columns - 1);
  }

  /** @param {number} index */
  label(index) {
    const task = this.tasks[index];
    return task ? `${describe(task)}: ${stateOf(task)}` : "";
  }

  /** @param {number} index */
  open(index) {
    if (!this.tasks[index]) return;
    this.cursor = index;
    openPanel(this.tasks[index].task);
  }

  /** @param {number} step */
  move(step) {
    this.cursor = Math.max(0, Math.min(this.cursor + step, this.tasks.length - 1));
    setText(byId("cell"), this.label(this.cursor));
    this.drawCells();
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const step = {ArrowLeft: -1, ArrowRight: 1, ArrowUp: -this.columns, ArrowDown: this.columns,
      Home: -Infinity, End: Infinity}[event.key];
    if (step) this.move(step);
    else if (event.key === "Enter") this.open(this.cursor);
    else return;
    event.preventDefault();
  }

  drawCells() {
    const {size, width} = this, states = this.tasks.map(stateOf);
    const marked = document.activeElement === this.canvas ? this.cursor
      : this.tasks.findIndex(task => task.task === store.selected);
    const picture = [size, width, marked, document.documentElement.className, states].join();
    if (picture === this.drawn) return;
    this.drawn = picture;
    const columns = this.columns = Math.max(1, Math.floor(width / size));
    const pen = penFor(this.canvas, width, Math.ceil(states.length / columns) * size);
    for (let first = 0, end = 1; first < states.length; end++) {
      if (end % columns && states[end] === states[first]) continue;
      pen.fillStyle = patternOf(states[first], size);
      pen.fillRect(first % columns * size, Math.floor(first / columns) * size,
        (end - first) * size, size);
      first = end;
    }
    if (marked < 0) return;
    pen.strokeStyle = colour("text");
    pen.lineWidth = 2;
    pen.strokeRect(marked % columns * size + 1, Math.floor(marked / columns) * size + 1,
      size - 2, size - 2);
  }

  /** Counts by program and state, but names a few ranks one by one. A click lists those tasks. */
  programItems() {
    const nameOf = this.tasks.length > LISTED_MAX ? programOf : labelOf;
    const groups = [...groupBy(this.tasks, task => `${nameOf(task)}: ${stateOf(task)}`)];
    const items = groups.slice(0, LISTED_MAX).map(([label, [first, ...more]]) => element("li", [
      button(more.length ? `${number(more.length + 1)} × ${label}` : label, () => {
        if (!more.length) return openPanel(first.task);
        /** @type {HTMLInputElement} */ (byId("filter")).value =
          `${first.host} ${programOf(first)} ${stateOf(first)}`;
        store.view = "tasks";
        redraw();
      }, {"data-state": stateOf(first)})]));
    return groups.length > LISTED_MAX ? [...items, element("li", "More under Tasks")] : items;
  }

  /** @param {Host} host @param {Task[]} tasks @param {number} count of all hosts' tasks */
  describe(host, tasks, count) {
    const size = cellSize(count);
    const byState = groupBy(tasks, stateOf), isWell = host.state === "well";
    const living = tasks.filter(task => !task.end).length;
    const facts = isWell ? element("dl", factsOf(host, living))
      : element("p", [host.state, `last heard ${ago(host.at)}`, host.path !== "udp" && host.path]
        .filter(Boolean).join(", "), {class: "dim"});
    const isTroubled = !isWell || byState.has("deadlocked") || byState.has("failed");
    const role = isWell && host.role || "";
    this.tasks = tasks;
    this.size = size;
    this.node.className =
      `card${isTroubled ? " troubled" : ""}${isWell && !store.last.over ? "" : " stale"}`;
    update(this.head, [element("div", [element("h2", host.name),
      element("span", role === "voter" ? "standby for the master" : role, {class: "badge"})],
    {class: "bar"}), facts]);
    update(this.work, isWell ? workItems(host.name) : []);
    const items = size && count > NAMED_TASKS_MAX ? [] : this.programItems();
    update(this.list, items);
    this.canvas.hidden = !size || tasks.length === items.length; // then each has its own line
    this.canvas.tabIndex = 0;
    this.canvas.setAttribute("aria-label", `Tasks of ${host.name}: ` +
      [...byState].map(([state, some]) => `${some.length} ${state}`).join(", ") +
      ". The view Tasks has the table.");
  }
}

/** Returns 0 if there is no room for cells.
 * @param {number} count */
function cellSize(count) {
  if (count > CELLS_MAX || innerWidth < MAP_WIDTH_MIN) return 0;
  if (count > 4000) return 8;
  return count > 1000 ? 10 : 18;
}

export function drawMachine() {
  const tasks = filteredTasks().filter(isShown), byHost = groupBy(tasks, task => task.host);
  const unused = new Map(boxes), byState = groupBy(tasks, stateOf);
  drawRuns();
  for (const host of shownHosts()) {
    const box = boxes.get(host.name) || new Box();
    if (!unused.delete(host.name)) byId("hosts").append(box.node);
    boxes.set(host.name, box);
    box.describe(host, byHost.get(host.name) || [], tasks.length);
  }
  for (const [name, box] of unused) {
    box.node.remove();
    boxes.delete(name);
  }
  const maps = [...boxes.values()].filter(box => !box.canvas.hidden);
  byId("states").hidden = !maps.length;
  update(byId("states"), Object.keys(LOOKS).filter(state => byState.has(state)).map(state =>
    element("span", `${state} ${number((byState.get(state) || []).length)}`,
      {"data-state": state})));
  for (const box of maps) box.width = box.head.clientWidth; // one layout for all
  for (const box of maps) box.drawCells();
}
