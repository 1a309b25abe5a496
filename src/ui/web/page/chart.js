// SPDX-License-Identifier: BSD-3-Clause
// The chart of the last minutes: running jobs and tasks by state, stacked.
import {byId, colour, element, number, penFor, update} from "./dom.js";
import {HISTORY_S, store} from "./store.js";

/** The columns of Now.counts after the time: name and colour. */
const SERIES = [["tasks that compute", "green"], ["tasks in PVM", "orange"],
  ["tasks that wait", "pale"], ["running jobs", "blue"]];
const TOP = 8, BOTTOM = 20, GAP_S = 2.5;

/** The least of 2, 4, 10, 20, 40 and so on that is not below |count|, so that its half is whole.
 * @param {number} count */
function roundUp(count) {
  const power = 10 ** Math.floor(Math.log10(Math.max(count, 1)));
  return Number([2, 4, 10].find(factor => factor * power >= count)) * power;
}

export function drawChart() {
  const {counts} = store, canvas = byId("counts"), end = store.last.over || store.last.now;
  const shown = counts.filter(([time]) => time > end - HISTORY_S);
  const series = SERIES.filter((_, index) => index < 3 || shown.some(row => row[index + 1]));
  const latest = shown[shown.length - 1] || [];
  update(byId("legend"), series.map(([name, ink], index) =>
    element("span", `${name} ${number(latest[index + 1] || 0)}`, {"data-ink": ink})));
  const most = roundUp(Math.max(...shown.map(row => row.slice(1).reduce((a, b) => a + b)), 1));
  const width = canvas.clientWidth, height = width > 500 ? 200 : 110;
  const pen = penFor(canvas, width, height), left = pen.measureText(number(most)).width + 8;
  const span = shown.length && shown[0][0] < end - 60 ? HISTORY_S : 60;
  const xOf = (/** @type {number} */ time) =>
    Math.round(Math.max(left, width - (end - time) / span * (width - left)));
  const yOf = (/** @type {number} */ count) => TOP + (1 - count / most) * (height - TOP - BOTTOM);
  canvas.setAttribute("aria-label", `Tasks and jobs over the last ${span} seconds, on a scale ` +
    `from 0 to ${most}. The view Tasks has the table.`);
  pen.textAlign = "right";
  for (const count of [0, most / 2, most]) {
    pen.fillStyle = colour("line");
    pen.fillRect(left, Math.round(yOf(count)), width, 1);
    pen.fillStyle = colour("dim");
    pen.fillText(number(count), left - 6, yOf(count) + 4);
  }
  const inks = series.map(([, ink]) => colour(ink));
  shown.forEach(([time, ...values], row) => {
    const next = row + 1 < shown.length ? shown[row + 1][0] : end;
    const x = xOf(time), length = xOf(next < time + GAP_S ? next : time + 1) - x;
    let sum = 0;
    inks.forEach((ink, index) => {
      pen.fillStyle = ink;
      pen.fillRect(x, yOf(sum + values[index]), length, yOf(sum) - yOf(sum + values[index]));
      sum += values[index];
    });
  });
  pen.fillStyle = colour("dim");
  pen.fillText("now", width, height - 3);
  pen.textAlign = "left";
  pen.fillText(`${span / 60} min ago`, left, height - 3);
}
