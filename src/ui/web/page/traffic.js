// SPDX-License-Identifier: BSD-3-Clause
// The view Traffic: bytes a second between hosts, and the senders of one pair of hosts.
import {button, byId, bytes, element, groupBy, setText, update} from "./dom.js";
import {openPanel} from "./panel.js";
import {describe, filteredTasks, livingHosts} from "./store.js";

const COUNTERS = 128, HOST_SHIFT = 18; // wire/sent.h, wire/tid.h
const HOSTS_MAX = 32, SENDERS_MAX = 20;
let pair = "";

/** @typedef {{task: Task, to: string, rate: number}} Flow */

/** Parses "1:4096 2:512". */
const countersOf = (text = "") => new Map(text.split(" ").filter(Boolean)
  .map(item => /** @type {[number, number]} */ (item.split(":").map(Number))));
const total = (/** @type {Flow[]} */ flows = []) => flows.reduce((sum, flow) => sum + flow.rate, 0);

/** A task that is missing from its host's last answer has sent nothing. The fastest come first.
 * @param {Host[]} hosts @returns {Flow[]} */
function findFlows(hosts) {
  const byName = new Map(hosts.map(host => [host.name, host]));
  const byCounter = new Map(hosts.map(host => [(host.id >> HOST_SHIFT) % COUNTERS, host.name]));
  return filteredTasks().flatMap(task => {
    const host = byName.get(task.host);
    if (!host || !host.interval || task.at !== host.at) return [];
    const before = countersOf(task.bytes_before);
    return [...countersOf(task.bytes_to)].map(([counter, sent]) => ({task,
      to: byCounter.get(counter) || "", rate: (sent - (before.get(counter) || 0)) / host.interval,
    }));
  }).filter(flow => flow.to && flow.rate > 0).sort((a, b) => b.rate - a.rate);
}

/** @param {string} name @param {number} rate @param {number} most */
function cell(name, rate, most) {
  const node = button(rate ? bytes(rate) : "", () => {
    pair = name;
    drawTraffic();
  }, {"aria-label": `${name}: ${bytes(rate)} a second`, tabindex: rate ? 0 : -1});
  const depth = Math.sqrt(rate / most);
  if (rate) node.style.background = `rgba(0, 114, 178, ${0.12 + 0.88 * depth})`;
  if (depth > 0.7) node.style.color = "#fff";
  return element("td", [node]);
}

export function drawTraffic() {
  const flows = findFlows(livingHosts()), all = livingHosts().map(host => host.name);
  const byPair = groupBy(flows, flow => `${flow.task.host} to ${flow.to}`);
  const busiest = [...new Set([...flows.flatMap(flow => [flow.task.host, flow.to]), ...all])];
  const names = all.filter(name => busiest.indexOf(name) < HOSTS_MAX);
  const most = [...byPair.values()].reduce((max, some) => Math.max(max, total(some)), 1);
  byId("matrix").className = names.length > 8 ? "many" : "";
  update(byId("matrix"), [
    element("tr", [all.length > HOSTS_MAX ? `busiest ${HOSTS_MAX}` : "from ↓ to →", ...names]
      .map(name => element("th", name, {scope: "col"}))),
    ...names.map(from => element("tr", [element("th", from, {scope: "row"}), ...names.map(to =>
      cell(`${from} to ${to}`, total(byPair.get(`${from} to ${to}`)), most))]))]);
  setText(byId("pair-title"), pair ? `Senders from ${pair}` : "Busiest senders");
  const senders = (pair ? byPair.get(pair) || [] : flows).slice(0, SENDERS_MAX);
  update(byId("pair"), !senders.length ? [element("li", "None at present.", {class: "dim"})]
    : senders.map(({task, to, rate}) => element("li", [
      button(`${describe(task)} → ${to}: ${bytes(rate)}/s`, () => openPanel(task.task))])));
}
