// SPDX-License-Identifier: BSD-3-Clause
// A card for each run: its progress, the timeline of its jobs, and its failures, or else its ranks.
// The closed card of a run that has ended is one line.
import {dismiss, look, orderButton} from "./actions.js";
import {button, byId, counted, duration, element, figure, meter, number, update} from "./dom.js";
import {clock, Timeline} from "./jobs.js";
import {openJob} from "./panel.js";
import {Ranks} from "./ranks.js";
import {ago, describeJob, hasJournal, hasRanks, isLive, matches, redraw, store, takes}
  from "./store.js";

const OPEN_AT_FIRST = 2, FAILURES_AT_FIRST = 4, CONTROLLERS_NAMED = 3;

/** @type {Map<string, Card>} */
const cards = new Map();

const isActor = (/** @type {KeptRun} */ kept) => kept.run.kind === "actor";

const isOver = (/** @type {Run} */ run) => ["finished", "stopped"].includes(run.state);

/** As for another run or for resources, which its remark names.
 * @param {Run} run */
const isWaiting = run => run.state === "running" && !run.running && run.remark !== "";

/** @param {number} seconds since 1970 */
const date = seconds => new Date(seconds * 1000).toLocaleString("en-GB",
  {day: "numeric", month: "short", hour: "2-digit", minute: "2-digit"});

/** @param {KeptRun} kept */
function stateText({run, ended, stored, journal}) {
  const start = run.started || 0;
  if (hasRanks(run) && ended && run.status === undefined) return `lost ${ago(ended)}`;
  if (!stored && ended) return `${run.state} ${ago(ended)}`;
  if (!stored && store.last.over) return `last seen ${run.state}`;
  if (!stored) return isWaiting(run) ? "waiting" : run.state;
  if (journal && isOver(run) && run.elapsed) return `${run.state} ${date(start + run.elapsed)}`;
  return `${run.state}, started ${date(start)}`;
}

/** @param {number} rate jobs a second */
function rateText(rate) {
  const rounded = (/** @type {number} */ jobs) => number(Number(jobs.toPrecision(2)));
  if (rate >= 1) return `${rounded(rate)} jobs/s`;
  if (rate >= 1 / 60) return `${rounded(rate * 60)} jobs/min`;
  return `${rounded(rate * 3600)} jobs/h`;
}

/** The estimate covers only the jobs that are known.
 * @param {Run} run */
function leftText({left, total_final: isFinal}) {
  if (left === null || (!isFinal && left < 1)) return "–";
  return `${isFinal ? "" : "over "}${duration(Math.ceil(left))}`;
}

/** @param {KeptRun} kept */
function figuresOf(kept) {
  const {run} = kept, total = `${number(run.total)}${run.total_final ? "" : "+"}`;
  const figures = [isActor(kept) ? figure(number(run.done), "calls ended")
    : figure(`${number(run.done)} of ${total}`, "jobs ended"),
    figure(number(run.failed), "of them failed", run.failed ? "alarm" : "")];
  const time = figure(duration(run.elapsed + kept.shift), kept.ended ? "in all" : "so far");
  if (!isLive(kept)) return run.elapsed ? [...figures, time] : figures;
  figures.push(figure(number(run.running), "running"));
  if (isActor(kept) || isWaiting(run)) return figures;
  return [...figures,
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
function remarksOf({run, ended, stored, journal, trouble}) {
  const isOld = stored && !isOver(run);
  return [
    run.remark.replace(/^its?\b/, word => `I${word.slice(1)}`).replace(/[^.]$/, "$&."),
    run.state === "silent" ? `It has not answered for ${duration(run.silent)}.` : "",
    run.state === "foreign" ? "It runs another release, whose reports this page cannot read." : "",
    run.detached && !ended ? `Detached on ${run.host}, standby ${run.standby || "none"}.` : "",
    stored && ended ? `Kept on ${[run.host, run.standby].filter(Boolean).join(" and ")}.` : "",
    run.results && !hasJournal(run) ? `Results: ${run.results}` : "",
    isOld && journal ? `Its journal was read ${ago(journal.at)}.` : "",
    isOld && !journal && !trouble ? "Its journal is being read." : "",
  ].filter(Boolean).join(" ");
}

/** Where the results are, and what stands in their way.
 * @param {KeptRun} kept */
function deliveryOf({journal, trouble, ended}) {
  const arrival = journal && journal.arrived ? "arrived" : "awaited";
  const mark = ended ? arrival : "none";
  return [
    element("p", journal ? journal.delivery : "", {"data-delivery": mark}),
    ...trouble.split("\n").map(line => element("p", line, {class: "alarm"})),
    ...(journal && ended ? journal.notes : "").split("\n")
      .map(line => element("p", line, {class: "dim"}))];
}

const lastLine = (/** @type {Job} */ job) =>
  (job.last_lines || "").trimEnd().split("\n").pop() || "";

/** @param {Run} run @param {Job} job */
const failureRow = (run, job) => element("tr", [
  element("td", [button(job.command || `job ${job.job}`, () => openJob(run.id, job))]),
  element("td", job.host), element("td", job.status, {"data-state": "failed"}),
  element("td", lastLine(job), {class: "code"})]);

/** The contents of the card of a run with jobs. */
class Jobs {
  constructor() {
    this.listsAll = false;
    this.hasLooked = false;
    this.timeline = new Timeline();
    this.foot = element("div");
    this.node = element("div", [this.timeline.canvas, this.foot]);
  }

  /** @param {KeptRun} kept */
  countsOf({run: {done, total, failed}}) {
    return [...failed ? [element("span", `${number(failed)} failed`, {class: "alarm"})] : [],
      element("span", `${number(done)} of ${number(total)}`, {class: "dim"})];
  }

  /** @param {KeptRun} kept */
  buttonsOf(kept) {
    const {run, journal} = kept, rests = run.state === "paused" || kept.ended;
    const orders = [run.failed ? "retry" : "", rests ? "resume" : "pause", "cancel"]
      .filter(order => takes(kept, order));
    if (kept.stored && journal && journal.can_fetch) orders.push("fetch", "fetch --all");
    return [...orders.map(order => orderButton(run, order)),
      ...kept.stored ? [button("look again", () => look(run.id))] : []];
  }

  /** @param {KeptRun} kept */
  summaryOf(kept) {
    return [element("div", figuresOf(kept), {class: "figures"}),
      ...isActor(kept) ? [] : [barOf(kept.run, isLive(kept))],
      element("div", deliveryOf(kept)), element("p", remarksOf(kept), {class: "dim"})];
  }

  /** @param {KeptRun} kept */
  legendOf({run, jobs, controllers}) {
    const shown = jobs.reduce((sum, job) => sum + job.count, 0);
    const changes = controllers.slice(-CONTROLLERS_NAMED).map(({start, host, why}) =>
      `${host} ${why} at ${clock(start < 10 ? start : Math.round(start))}`);
    return element("p", [
      ...[["done", "succeeded"], ["red", "failed"], ["blue", "running"]]
        .map(([ink, name]) => element("span", name, {"data-ink": ink})),
      ...changes.length ? [element("span", `new controller: ${changes.join(", ")}`,
        {"data-ink": "mark"})] : [],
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
    const listed = run.failures.reduce((sum, job) => sum + job.count, 0);
    const note = listed < run.failed ? [element("p",
      `Only the last ${number(listed)} of ${number(run.failed)} failures are listed.`,
      {class: "dim"})] : [];
    return found.length <= FAILURES_AT_FIRST ? [table, ...note] : [table, button(label, () => {
      this.listsAll = !this.listsAll;
      redraw();
    }, {class: "link"}), ...note];
  }

  /** @param {KeptRun} kept */
  draw(kept) {
    if (kept.stored && kept.run.state !== "unknown" && !kept.journal && !this.hasLooked) {
      this.hasLooked = true;
      look(kept.id);
    }
    this.timeline.show(kept);
    update(this.foot, [...this.timeline.canvas.hidden ? [] : [this.legendOf(kept)],
      ...this.failuresOf(kept.run)]);
  }
}

class Card {
  /** @param {Run} run */
  constructor(run) {
    /** The user's choice.
     * @type {boolean | null} */
    this.isOpen = null;
    this.head = element("div");
    this.contents = hasRanks(run) ? new Ranks() : new Jobs();
    this.node = element("section", [this.head, this.contents.node], {class: "card run"});
  }

  /** @param {KeptRun} kept @param {boolean} isOpen */
  headOf(kept, isOpen) {
    const {run} = kept, state = `${isActor(kept) ? "actor, " : ""}${stateText(kept)}`;
    const toggle = button(run.name, () => {
      this.isOpen = !isOpen;
      redraw();
    }, {"aria-expanded": `${isOpen}`});
    const title = [element("h2", [toggle]), element("span", state, {class: "badge"}),
      element("span", run.command, {class: "code"})];
    const isBrief = kept.ended > 0 && !isOpen;
    this.node.classList.toggle("brief", isBrief);
    if (isBrief)
      return [element("div", [...title, ...this.contents.countsOf(kept)], {class: "bar"})];
    const buttons = [...this.contents.buttonsOf(kept),
      ...kept.ended ? [button("dismiss run", () => dismiss(run.id))] : []];
    return [element("div", [...title, ...buttons], {class: "bar"}),
      ...this.contents.summaryOf(kept)];
  }

  /** @param {KeptRun} kept @param {boolean} isEarly among the cards */
  draw(kept, isEarly) {
    const isOpen = this.isOpen === null ? isEarly : this.isOpen;
    update(this.head, this.headOf(kept, isOpen));
    this.contents.node.hidden = !isOpen;
    if (isOpen) this.contents.draw(kept);
  }
}

/** @param {Element} list @param {KeptRun[]} runs @param {number} openCount */
function drawCards(list, runs, openCount) {
  runs.forEach((kept, index) => {
    const card = cards.get(kept.run.id) || new Card(kept.run), there = list.children[index];
    cards.set(kept.run.id, card);
    if (there !== card.node) list.insertBefore(card.node, there || null);
    card.draw(kept, index < openCount);
  });
}

/** A detached run with jobs left may be at work on hosts that we do not see.
 * @param {KeptRun} kept */
function rankOf(kept) {
  if (isActor(kept)) return 2;
  return kept.ended && kept.stored && !isOver(kept.run) ? 0 : 1;
}

/** Live runs stand above the hosts, and the others below. In each rank the newest comes first. */
export function drawRuns() {
  const runs = [...store.runs.values()].reverse().sort((a, b) =>
    rankOf(a) - rankOf(b) || (b.run.started || 0) - (a.run.started || 0));
  const live = runs.filter(kept => !kept.ended), earlier = runs.filter(kept => kept.ended);
  for (const [id, card] of cards) {
    if (store.runs.has(id)) continue;
    card.node.remove();
    cards.delete(id);
  }
  byId("earlier-title").hidden = !earlier.length;
  drawCards(byId("earlier"), earlier, live.length ? 0 : 1);
  drawCards(byId("runs"), live, OPEN_AT_FIRST);
}
