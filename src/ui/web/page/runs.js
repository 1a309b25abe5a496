// SPDX-License-Identifier: BSD-3-Clause
// A card for each run: its progress, the timeline of its jobs, and its failures.
import {dismiss, orderButton} from "./actions.js";
import {button, byId, counted, duration, element, meter, number, update} from "./dom.js";
import {Timeline} from "./jobs.js";
import {openJob} from "./panel.js";
import {ago, describeJob, isLive, matches, redraw, store} from "./store.js";

const OPEN_AT_FIRST = 2, FAILURES_AT_FIRST = 4;

/** @type {Map<string, Card>} */
const cards = new Map();

/** @param {number} rate jobs a second */
function rateText(rate) {
  const [factor, unit] = rate >= 1 ? [1, "s"] : rate >= 1 / 60 ? [60, "min"] : [3600, "h"];
  return `${number(Number((rate * factor).toPrecision(2)))} jobs/${unit}`;
}

/** The estimate covers only the jobs that are known.
 * @param {Run} run */
function leftText({left, total_final: isFinal}) {
  if (left === null || (!isFinal && left < 1)) return "–";
  return `${isFinal ? "" : "over "}${duration(Math.ceil(left))}`;
}

/** @param {string} value @param {string} label */
const figure = (value, label, kind = "") =>
  element("p", [element("strong", value), element("span", ` ${label}`)], {class: kind});

/** @param {KeptRun} kept */
function figuresOf(kept) {
  const {run} = kept, total = `${number(run.total)}${run.total_final ? "" : "+"}`;
  const figures = [figure(`${number(run.done)} of ${total}`, "jobs ended"),
    figure(number(run.failed), "of them failed", run.failed ? "alarm" : "")];
  if (!isLive(kept)) return [...figures, figure(duration(run.elapsed), "in all")];
  return [...figures, figure(number(run.running), "running"),
    figure(run.rate ? rateText(run.rate) : "–", run.rate ? "" : "jobs/s"),
    figure(leftText(run), "left")];
}

/** @param {Run} run @param {boolean} isRunning */
function barOf({done, failed, running, total, name}, isRunning) {
  const parts = /** @type {[string, number][]} */ (
    [["done", done - failed], ["red", failed], ["blue", isRunning ? running : 0]]);
  return meter(parts.map(([ink, count]) => [ink, count / Math.max(total, 1)]), {
    "role": "progressbar", "aria-label": `Jobs of ${name}`, "aria-valuenow": done,
    "aria-valuemax": total});
}

/** @param {KeptRun} kept */
function remarksOf({run}) {
  return [
    run.remark.replace(/^its?\b/, word => `I${word.slice(1)}`).replace(/[^.]$/, "$&."),
    run.state === "silent" ? `It has not answered for ${duration(run.silent)}.` : "",
    run.state === "foreign" ? "It is of another release, whose reports this page cannot read." : "",
    run.detached ? `Detached on ${run.host}, standby ${run.standby || "none"}.` : "",
    run.results ? `Results: ${run.results}` : "",
  ].filter(Boolean).join(" ");
}

/** @param {KeptRun} kept */
function buttonsOf(kept) {
  const {run} = kept;
  if (kept.ended) return [button("dismiss run", () => dismiss(run.id))];
  const wanted = [run.failed ? "retry" : "", run.state === "paused" ? "resume" : "pause", "cancel"];
  return wanted.filter(order => isLive(kept) && run.orders.includes(order))
    .map(order => orderButton(run, order));
}

const lastLine = (/** @type {Job} */ job) =>
  (job.last_lines || "").trimEnd().split("\n").pop() || "";

/** @param {Run} run @param {Job} job */
const failureRow = (run, job) => element("tr", [
  element("td", [button(job.command || `job ${job.job}`, () => openJob(run.id, job))]),
  element("td", job.host), element("td", job.status, {"data-state": "failed"}),
  element("td", lastLine(job), {class: "code"})]);

class Card {
  constructor() {
    /** The user's choice.
     * @type {boolean | null} */
    this.isOpen = null;
    this.listsAll = false;
    this.head = element("div");
    this.timeline = new Timeline();
    this.foot = element("div");
    this.body = element("div", [this.timeline.canvas, this.foot]);
    this.node = element("section", [this.head, this.body], {class: "card run"});
  }

  /** @param {KeptRun} kept @param {boolean} isOpen */
  headOf(kept, isOpen) {
    const {run} = kept, state = kept.ended ? `${run.state} ${ago(kept.ended)}`
      : store.last.over ? `last seen ${run.state}` : run.state;
    const toggle = button(run.name, () => {
      this.isOpen = !isOpen;
      redraw();
    }, {"aria-expanded": `${isOpen}`});
    return [
      element("div", [element("h2", [toggle]), element("span", state, {class: "badge"}),
        element("span", run.command, {class: "code"}), ...buttonsOf(kept)], {class: "bar"}),
      element("div", figuresOf(kept), {class: "figures"}), barOf(run, isLive(kept)),
      element("p", remarksOf(kept), {class: "dim"})];
  }

  /** @param {KeptRun} kept */
  legendOf({run, jobs}) {
    const shown = jobs.reduce((sum, job) => sum + job.count, 0);
    return element("p", [
      ...[["done", "succeeded"], ["red", "failed"], ["blue", "running"]]
        .map(([ink, name]) => element("span", name, {"data-ink": ink})),
      element("span", shown < run.done ? `${number(shown)} of ${counted(run.done, "ended job")} ` +
        "are drawn." : "")], {class: "bar dim"});
  }

  /** @param {Run} run */
  failuresOf(run) {
    const found = run.failures.filter(job => matches(`${describeJob(job)} ${lastLine(job)}`));
    if (!found.length) return [];
    const rows = found.reverse().slice(0, this.listsAll ? Infinity : FAILURES_AT_FIRST);
    const heads = ["Failed job", "Host", "Status", "Last line"].map(text => element("th", text));
    const table = element("table", [element("tr", heads), ...rows.map(job => failureRow(run, job))],
      {"aria-label": `Failed jobs of ${run.name}, the last first`});
    const label = this.listsAll ? "show fewer" : `show ${found.length - FAILURES_AT_FIRST} more`;
    return found.length <= FAILURES_AT_FIRST ? [table] : [table, button(label, () => {
      this.listsAll = !this.listsAll;
      redraw();
    }, {class: "link"})];
  }

  /** @param {KeptRun} kept @param {boolean} isEarly among the cards */
  draw(kept, isEarly) {
    const isOpen = this.isOpen === null ? isEarly : this.isOpen;
    update(this.head, this.headOf(kept, isOpen));
    this.body.hidden = !isOpen;
    if (!isOpen) return;
    this.timeline.show(isLive(kept) ? kept.run : {...kept.run, running_jobs: []}, kept.jobs);
    update(this.foot, [...this.timeline.canvas.hidden ? [] : [this.legendOf(kept)],
      ...this.failuresOf(kept.run)]);
  }
}

/** Living runs come first, and among them the newest. */
export function drawRuns() {
  const runs = [...store.runs.values()].reverse()
    .sort((a, b) => Number(Boolean(a.ended)) - Number(Boolean(b.ended)));
  for (const [id, card] of cards) {
    if (store.runs.has(id)) continue;
    card.node.remove();
    cards.delete(id);
  }
  runs.forEach((kept, index) => {
    const card = cards.get(kept.run.id) || new Card(), there = byId("runs").children[index];
    cards.set(kept.run.id, card);
    if (there !== card.node) byId("runs").insertBefore(card.node, there || null);
    card.draw(kept, index < OPEN_AT_FIRST);
  });
}
