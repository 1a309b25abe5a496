// SPDX-License-Identifier: BSD-3-Clause
// The view Log: the output of tasks and the logs of daemons. The filter searches both.
import {byId, setTail} from "./dom.js";
import {matches, store} from "./store.js";

const SHOWN_MAX = 500;
/** A link's change of state or address. Its losses, and silent hosts, have other lines. */
const CHATTER = /^\[[^\]]*\] \S+ \S+ link [0-9a-f]+: (\w+ -> |keys agreed|new address|now through)/;

/** @param {string} id @param {string[]} lines */
function show(id, lines) {
  const found = lines.filter(matches).slice(-SHOWN_MAX);
  setTail(byId(id), found.length ? found : [lines.length ? "No line matches." : "Nothing yet."]);
}

export function drawLog() {
  const {hosts} = store.last, width = Math.max(...hosts.map(host => host.name.length));
  const isShown = (/** @type {string} */ line) =>
    line && (store.filter.includes("link") || !CHATTER.test(line));
  const lines = hosts.flatMap(host => (host.log || "").split("\n").filter(isShown).map(line => ({
    time: `${line.match(/\d\d\/\d\d [\d:]+/)}`, text: `${host.name.padEnd(width)}  ${line}`})));
  lines.sort((a, b) => a.time < b.time ? -1 : Number(a.time > b.time));
  show("log-daemons", lines.map(line => line.text));
  show("log-output", store.lines.map(([tid, line]) => `${tid}  ${line.replace(/\r$/, "")}`));
}
