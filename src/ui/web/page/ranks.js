// SPDX-License-Identifier: BSD-3-Clause
// The contents of the card of a `pvm mpirun`: its ranks while it runs, the launcher's messages, and
// the output of the rank that has failed.
import {cancelRanksButton} from "./actions.js";
import {button, bytes, counted, duration, element, figure, groupBy, number, setText, update}
  from "./dom.js";
import {openPanel} from "./panel.js";
import {byRank, cpuOf, filteredTasks, isLive, livingTasks, rankName, stateOf, store}
  from "./store.js";

const RANKS_LISTED_MAX = 8, LINES_SHOWN_MAX = 14;

/** Behind a script a rank may have two tasks, of which its MPI program sends the messages.
 * @param {Task[]} tasks @param {Run} run */
const ranksAmong = (tasks, run) =>
  [...groupBy(tasks.filter(task => task.run === run.id && !task.end), rankName).values()]
    .map(twins => twins.reduce((a, b) => (b.messages || 0) > (a.messages || 0) ? b : a))
    .sort(byRank);

/** @param {Task} task */
const rankRow = task => element("tr", [
  element("td", [button(rankName(task), () => openPanel(task.task))]), element("td", task.host),
  element("td", stateOf(task), {"data-state": stateOf(task)}),
  element("td", duration(cpuOf(task))),
  element("td", task.messages ? bytes(task.bytes || 0) : "–")]);

/** @param {Run} run */
function tableOf(run) {
  const ranks = ranksAmong(filteredTasks(), run), rest = ranks.length - RANKS_LISTED_MAX;
  if (!ranks.length) return [];
  const heads = ["Rank", "Host", "State", "CPU", "Sent"].map(text => element("th", text));
  return [
    element("table", [element("tr", heads), ...ranks.slice(0, RANKS_LISTED_MAX).map(rankRow)],
      {"aria-label": `Ranks of ${run.name}`}),
    element("p", rest > 0 ? `${number(rest)} more under Tasks` : "", {class: "dim"})];
}

/** @param {string} title @param {string} text */
function quotation(title, text) {
  const lines = element("pre", "", {tabindex: 0});
  setText(lines, text.trimEnd().split(/\r?\n/).slice(-LINES_SHOWN_MAX));
  return text ? [element("h3", title), lines] : [];
}

export class Ranks {
  constructor() {
    this.node = element("div");
  }

  /** @param {KeptRun} kept */
  countsOf({run}) {
    const status = element("span", `exit status ${run.status}`, {class: "alarm"});
    return [...run.state === "failed" ? [status] : [],
      element("span", counted(run.ranks || 0, "rank"), {class: "dim"})];
  }

  /** @param {KeptRun} kept */
  buttonsOf(kept) {
    return isLive(kept) ? [cancelRanksButton(kept.run)] : [];
  }

  /** @param {KeptRun} kept */
  summaryOf(kept) {
    const {run} = kept;
    const figures = [figure(number(run.ranks || 0), run.ranks === 1 ? "rank" : "ranks")];
    if (isLive(kept)) {
      const ranks = ranksAmong(livingTasks(), run), hosts = groupBy(ranks, task => task.host).size;
      const spawned = ranks.filter(task => task.world).length;
      figures.push(...spawned ? [figure(number(spawned), "spawned")] : [],
        figure(number(hosts), hosts === 1 ? "host" : "hosts"),
        figure(duration(Math.round(store.last.wall_us / 1e6 - (run.started || 0))), "so far"));
    } else if (run.status !== undefined) {
      figures.push(figure(duration(run.elapsed), "in all"),
        figure(`exit status ${run.status}`, "", run.state === "failed" ? "alarm" : ""));
    }
    return [element("div", figures, {class: "figures"})];
  }

  /** @param {KeptRun} kept */
  draw(kept) {
    const {run} = kept;
    update(this.node, [...isLive(kept) ? tableOf(run) : [],
      ...quotation("Messages of pvm mpirun", run.remark),
      ...quotation(`Last lines of ${run.culprit}`, run.last_lines || "")]);
  }
}
