// SPDX-License-Identifier: BSD-3-Clause
// The dialog that shows a console command, runs it and shows its output.
import {button, byId, setText} from "./dom.js";
import {redraw, request, store} from "./store.js";

const dialog = /** @type {HTMLDialogElement} */ (byId("dialog"));
const input = /** @type {HTMLInputElement} */ (byId("dialog-input"));
const runButton = byId("dialog-run");
/** Makes the command from the typed text.
 * @type {(text: string) => string[]} */
let build = () => [];
/** @type {(text: string) => boolean} */
let accepts = () => true;

/** Splits at blanks outside of quotes. Nothing is expanded.
 * @param {string} text */
const split = text => (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) || [])
  .map(word => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));

const quote = (/** @type {string} */ word) =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`;
const commandLine = () => ["pvm", ...build(input.value)].map(quote).join(" ");

function showCommand() {
  setText(byId("dialog-command"), commandLine());
  runButton.toggleAttribute("disabled", !accepts(input.value));
}

async function run() {
  const asked = build;
  setText(byId("dialog-output"), "Running…");
  byId("dialog-close").focus();
  const output = await request("do?as=text", {argv: build(input.value)})
    .then(response => response.text(), error => `Failed: ${error}`);
  if (asked === build) setText(byId("dialog-output"), (output.trimEnd() || "Done.").split("\n"));
}

/** @param {string} title @param {typeof build} builder @param {typeof accepts} check */
function open(title, builder, prompt = "", check = text => !prompt || text.trim() !== "") {
  build = builder;
  accepts = check;
  input.value = "";
  setText(byId("dialog-title"), title);
  setText(byId("dialog-prompt"), prompt);
  setText(byId("dialog-output"), "");
  byId("dialog-field").hidden = !prompt;
  showCommand();
  dialog.showModal();
  (prompt ? input : runButton).focus();
}

/** @param {string} title @param {string[]} argv */
function runAtOnce(title, argv) {
  open(title, () => argv);
  run();
}

/** Hides a problem or an ended run from all pages. The next answer would bring back a refused one.
 * @param {string} key */
export function dismiss(key) {
  request("do", {argv: ["dismiss", key]}).then(() => store.runs.delete(key)).then(redraw, redraw);
  const kept = store.last.problems.filter(problem => problem.key !== key && problem.run !== key);
  store.last.problem_count -= store.last.problems.length - kept.length;
  store.last.problems = kept;
  redraw();
}

/** Has the journal of a detached run read again. The next answer tells the outcome.
 * @param {string} id */
export const look = id => request("do", {argv: ["look", id]}).catch(() => {});

const LABELS = new Map([["retry", "retry failed"], ["fetch", "fetch results"],
  ["fetch --all", "fetch all again"]]);

const plainName = (/** @type {Run} */ run) => run.name.replace(/@[0-9a-f]{6}$/, "");

/** The name alone would mean the live one of two runs.
 * @param {Run} run */
function addressOf(run) {
  const name = plainName(run);
  if (!/^\w/.test(name)) return run.tid;
  const hasTwin = [...store.runs.values()].some(kept =>
    kept.id !== run.id && (kept.stored || !kept.ended) && plainName(kept.run) === name);
  return hasTwin ? `${name}@${run.id}` : name;
}

/** Only a cancellation asks first.
 * @param {Run} run @param {string} order @param {Job} [job] else it is about the whole run */
export function orderButton(run, order, job) {
  const label = job ? `${order} job` : LABELS.get(order) || `${order} run`;
  const argv = ["runs", addressOf(run), ...order.split(" ")];
  if (job) argv.push(`${job.job}`);
  return button(label, () => order === "cancel" ? open(label, () => argv) : runAtOnce(label, argv));
}

/** The launcher passes the signal on to its ranks.
 * @param {Run} run */
export const cancelRanksButton = run =>
  button("cancel run", () => open("cancel run", () => ["kill", run.tid]));

/** @param {string[]} tids */
export function taskButtons(tids) {
  return [
    button("why", () => runAtOnce("Why it waits", ["why", tids[0]])),
    button("stack", () => runAtOnce("Stack", ["stack", ...tids.slice(0, 4)])),
    button("kill", () => open("Kill", () => ["kill", ...tids])),
  ];
}

export const signalButton = (/** @type {string} */ tid) => button("signal", () =>
  open("Send a signal", text => ["sig", text.trim(), tid], "Name or number, such as STOP or 10"));

export function machineButtons() {
  /** @param {string} label @param {string} command @param {string} prompt */
  const asking = (label, command, prompt) =>
    button(label, () => open(label, text => [command, ...split(text)], prompt));
  /** @param {string} label @param {string} effect */
  const confirming = (label, effect) => button(label, () =>
    open(label, () => [label.toLowerCase()],
      `${effect} To confirm, type the name of the virtual machine: ${store.last.name}`,
      text => text.trim() === store.last.name));
  return [
    asking("Spawn", "spawn", "Options, program and arguments, such as: -4 ./worker input.dat"),
    asking("Add hosts", "add", "Names of hosts, or local:3 for three more on this computer"),
    asking("Delete hosts", "delete", "Names of hosts. Their tasks are killed."),
    confirming("Reset", "This kills all tasks."),
    confirming("Halt", "This ends all tasks and daemons."),
  ];
}

input.oninput = showCommand;
input.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  if (event.key !== "Enter") return;
  event.preventDefault();
  runButton.click();
};
runButton.onclick = run;
byId("dialog-copy").onclick = () => navigator.clipboard.writeText(commandLine());
byId("dialog-close").onclick = () => dialog.close();
