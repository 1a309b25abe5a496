// SPDX-License-Identifier: BSD-3-Clause
// The view Traffic: bytes a second between ranks and between hosts, and the senders of one pair of
// hosts.
import {button, byId, bytes, element, groupBy, setText, update} from "./dom.js";
import {openPanel} from "./panel.js";
import {byRank, describe, filteredTasks, livingHosts, store} from "./store.js";

const HOST_COUNTERS = 128, RANK_COUNTERS = 128, HOST_SHIFT = 18; // wire/sent.h, wire/tid.h
const NAMES_MAX = 32, SENDERS_MAX = 20, WORLDS_MAX = 4;
let pair = "";

/** @typedef {{task: Task, from: string, to: string, rate: number}} Flow */

/** Parses "1:4096 2:512". */
const countersOf = (text = "") => new Map(text.split(" ").filter(Boolean)
  .map(item => /** @type {[number, number]} */ (item.split(":").map(Number))));
const total = (/** @type {Flow[]} */ flows = []) => flows.reduce((sum, flow) => sum + flow.rate, 0);
const pairOf = (/** @type {{from: string, to: string}} */ {from, to}) => `${from} to ${to}`;

/** Bytes a second by counter. A task that is missing from its host's last answer has sent nothing.
 * @param {Task} task @param {string | undefined} now @param {string | undefined} before */
function ratesOf(task, now, before) {
  const host = now && livingHosts().find(({name}) => name === task.host);
  if (!host || !host.interval || task.at !== host.at) return [];
  const old = countersOf(before);
  return [...countersOf(now)]
    .map(([counter, sent]) => [counter, (sent - (old.get(counter) || 0)) / host.interval])
    .filter(([, rate]) => rate > 0);
}

/** @param {Flow[]} flows */
const fastestFirst = flows => flows.sort((a, b) => b.rate - a.rate);

/** @param {string} name @param {number} rate @param {number} most @param {() => void} action */
function cell(name, rate, most, action) {
  const node = button(rate ? bytes(rate) : "", action,
    {"aria-label": `${name}: ${bytes(rate)} a second`, tabindex: rate ? 0 : -1});
  const depth = Math.sqrt(rate / most);
  if (rate) node.style.background = `rgba(0, 114, 178, ${0.12 + 0.88 * depth})`;
  if (depth > 0.7) node.style.color = "#fff";
  return element("td", [node]);
}

/** A table of the busiest of |all|.
 * @param {string} label @param {string[]} all @param {Flow[]} flows the fastest first
 * @param {(name: string, flows: Flow[]) => void} choose follows a click on a pair */
function matrix(label, all, flows, choose) {
  const byPair = groupBy(flows, pairOf);
  const busiest = [...new Set([...flows.flatMap(flow => [flow.from, flow.to]), ...all])];
  const names = all.filter(name => busiest.indexOf(name) < NAMES_MAX);
  const most = [...byPair.values()].reduce((max, some) => Math.max(max, total(some)), 1);
  const cellOf = (/** @type {string} */ name) =>
    cell(name, total(byPair.get(name)), most, () => choose(name, byPair.get(name) || []));
  return element("table", [
    element("tr", [all.length > NAMES_MAX ? `busiest ${NAMES_MAX}` : "from ↓ to →", ...names]
      .map(name => element("th", name, {scope: "col"}))),
    ...names.map(from => element("tr", [element("th", from, {scope: "row"}),
      ...names.map(to => cellOf(pairOf({from, to})))]))],
  {"aria-label": label, "class": names.length > 8 ? "matrix many" : "matrix"});
}

/** In a large world, each block of neighbours shares a counter.
 * @param {Task[]} ranks of one world */
function rankSection(ranks) {
  const [{run = "", world, world_size: size = 1, name}] = ranks, kept = store.runs.get(run);
  const block = Math.ceil(size / RANK_COUNTERS), others = "other worlds";
  const names = Array.from({length: Math.ceil(size / block)}, (_, i) => block === 1 ? `rank ${i}`
    : `ranks ${i * block}–${Math.min((i + 1) * block, size) - 1}`);
  const flows = fastestFirst(ranks.flatMap(task =>
    ratesOf(task, task.bytes_to_ranks, task.ranks_before).map(([counter, rate]) => ({task, rate,
      from: names[Math.floor((task.rank || 0) / block)], to: names[counter] || others}))));
  if (flows.some(flow => flow.to === others)) names.push(others);
  const title = `the ranks of ${kept ? kept.run.name : name}${world ? `, spawn ${world}` : ""}`;
  return [element("h2", `Bytes a second between ${title}`),
    element("div", [matrix(`Traffic between ${title}`, names, flows,
      (_, [fastest]) => fastest && openPanel(fastest.task.task))], {class: "scroll"})];
}

/** @param {Task[]} tasks */
function drawRanks(tasks) {
  const ranks = tasks.filter(task => task.run && !task.end).sort(byRank);
  const worlds = [...groupBy(ranks, task => `${task.run} ${task.world}`).values()];
  update(byId("rank-traffic"), [...worlds.slice(0, WORLDS_MAX).flatMap(rankSection),
    element("p", worlds.length > WORLDS_MAX ? "Use the filter to see other ranks." : "",
      {class: "dim"})]);
}

/** @param {Task[]} tasks */
function drawHosts(tasks) {
  const hosts = livingHosts();
  const names = new Map(hosts.map(host => [(host.id >> HOST_SHIFT) % HOST_COUNTERS, host.name]));
  const flows = fastestFirst(tasks.flatMap(task => ratesOf(task, task.bytes_to, task.bytes_before)
    .map(([counter, rate]) => ({task, rate, from: task.host, to: names.get(counter) || ""}))
    .filter(flow => flow.to)));
  update(byId("host-traffic"), [
    matrix("Traffic between hosts", hosts.map(host => host.name), flows, name => {
      pair = name;
      drawTraffic();
    })]);
  setText(byId("pair-title"), pair ? `Senders from ${pair}` : "Busiest senders");
  const senders = flows.filter(flow => !pair || pairOf(flow) === pair).slice(0, SENDERS_MAX);
  update(byId("pair"), !senders.length ? [element("li", "None at present.", {class: "dim"})]
    : senders.map(({task, to, rate}) => element("li", [
      button(`${describe(task)} → ${to}: ${bytes(rate)}/s`, () => openPanel(task.task))])));
}

export function drawTraffic() {
  const tasks = filteredTasks();
  drawRanks(tasks);
  drawHosts(tasks);
}
