// SPDX-License-Identifier: BSD-3-Clause
// Logs in, polls the server and draws the chosen view. A hidden tab asks for nothing.
import {machineButtons} from "./actions.js";
import {addEvents} from "./calls.js";
import {drawChart} from "./chart.js";
import {button, byId, setText, update} from "./dom.js";
import {drawLog} from "./log.js";
import {drawMachine} from "./machine.js";
import {closePanel, drawPanel} from "./panel.js";
import {drawProblems} from "./problems.js";
import {merge, request, store} from "./store.js";
import {drawTasks} from "./tasks.js";
import {chosenTids, drawTime} from "./time.js";
import {drawTraffic} from "./traffic.js";

/** @type {Record<string, () => void>} */
const VIEWS =
  {machine: drawMachine, tasks: drawTasks, time: drawTime, traffic: drawTraffic, log: drawLog};
const filter = /** @type {HTMLInputElement} */ (byId("filter"));
const machineActions = machineButtons();
const darkSystem = matchMedia("(prefers-color-scheme: dark)");
const themeButton = button("Dark", () => {
  sessionStorage.setItem("dark", `${!isDark()}`);
  draw();
});

const isDark = () => (sessionStorage.getItem("dark") || `${darkSystem.matches}`) === "true";

function draw() {
  document.documentElement.className = isDark() ? "dark" : "";
  themeButton.setAttribute("aria-pressed", `${isDark()}`);
  byId("columns").hidden = byId("tools").hidden = !store.last.name;
  if (!store.last.name) return;
  store.filter = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
  update(byId("views"), Object.keys(VIEWS).map(view => {
    byId(view).hidden = view !== store.view;
    return button(view[0].toUpperCase() + view.slice(1), () => {
      store.view = view;
      sessionStorage.setItem("view", view);
      draw();
    }, {"aria-current": `${view === store.view}`});
  }));
  byId("activity").hidden = !store.last.joined;
  for (const node of machineActions) node.hidden = store.last.over > 0;
  drawProblems();
  drawPanel();
  VIEWS[store.view]();
  const hasRoom = store.view === "machine" && !store.runs.size && store.last.hosts.length <= 8;
  const home = byId(hasRoom ? "machine" : "side");
  if (byId("activity").parentNode !== home) home.append(byId("activity"));
  drawChart();
}

async function login() {
  const token = new URLSearchParams(location.hash.slice(1)).get("k");
  history.replaceState(null, "", location.pathname);
  if (token) sessionStorage.setItem("key", (await (await request("login", {token})).json()).key);
}

async function poll() {
  const tasks = store.view === "time" ? `&tasks=${chosenTids()}` : "";
  try {
    const response = await request(`now?after=${store.last.serial}&view=${store.view}${tasks}`);
    merge(await response.json());
    addEvents(store.last.events);
    setText(byId("notice"), "");
  } catch (error) {
    setText(byId("notice"), `${error}`);
  }
  draw();
  setTimeout(() => requestAnimationFrame(poll), store.view === "time" ? 250 : 1000);
}

addEventListener("keydown", event => {
  if (byId("dialog").hasAttribute("open")) return;
  if (event.key === "Escape" && (store.selected || store.selectedJob)) closePanel();
  if (event.key !== "/" || event.target === filter) return;
  event.preventDefault();
  filter.focus();
  filter.select();
});
addEventListener("hashchange", () => location.reload());
addEventListener("redraw", draw);
addEventListener("resize", draw);
darkSystem.onchange = draw;
filter.oninput = () => {
  sessionStorage.setItem("filter", filter.value);
  draw();
};
filter.value = sessionStorage.getItem("filter") || "";
store.view = Object.keys(VIEWS).find(view => view === sessionStorage.getItem("view")) || store.view;
byId("tools").append(...machineActions, themeButton);
draw();
login().then(poll, error =>
  sessionStorage.getItem("key") ? poll() : setText(byId("notice"), `${error}`));
