// SPDX-License-Identifier: BSD-3-Clause
// Elements, canvases and numbers for people. All text enters the page through setText().

const LINE_CHARACTERS_MAX = 4000;

export const byId = (/** @type {string} */ id) =>
  /** @type {HTMLElement} */ (document.getElementById(id));

/** Drops a terminal's codes for colours, in which the reports of runs spell ESC as \x1b. Makes
 * other control characters visible, also those that reorder text.
 * @param {string} line */
export function visible(line) {
  const plain = line.slice(0, LINE_CHARACTERS_MAX).replace(/(\p{Cc}|\\x1b)(?:\[[\d;:]*[mK]|\(B)/giu,
    (code, first) => first === "\x1b" || first.length > 1 ? "" : code);
  return plain.replace(/[\p{Cc}\p{Bidi_Control}]/gu, character => {
    const code = character.charCodeAt(0);
    if (code < 32) return character === "\t" ? character : String.fromCharCode(0x2400 + code);
    return `\\u{${code.toString(16)}}`;
  });
}

/** Leaves equal text alone, so that a selection stays.
 * @param {Element} node @param {string | string[]} lines */
export function setText(node, lines) {
  const text = [lines].flat().map(visible).join("\n");
  if (node.textContent !== text) node.textContent = text;
}

/** Keeps the end in view, unless the user has scrolled up.
 * @param {Element} node @param {string[]} lines */
export function setTail(node, lines) {
  const follows = node.scrollTop + node.clientHeight >= node.scrollHeight - 4;
  setText(node, lines);
  if (follows) node.scrollTop = node.scrollHeight;
}

/** @param {string} tag @param {string | Node[]} content
 * @param {Record<string, string | number>} attributes */
export function element(tag, content = "", attributes = {}) {
  const node = document.createElement(tag);
  if (typeof content === "string") setText(node, content);
  else node.append(...content);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, `${value}`);
  return node;
}

/** @param {string} label @param {() => unknown} action
 * @param {Record<string, string | number>} attributes */
export function button(label, action, attributes = {}) {
  const node = element("button", label, attributes);
  node.onclick = action;
  return node;
}

/** @param {string} value @param {string} label */
export const figure = (value, label, kind = "") =>
  element("p", [element("strong", value), element("span", ` ${label}`)], {class: kind});

/** A bar of coloured parts.
 * @param {[string, number][]} parts a colour of page.css, and a fraction of the width
 * @param {Record<string, string | number>} attributes */
export function meter(parts, attributes = {}) {
  return element("div", parts.filter(([, fraction]) => fraction > 0).map(([ink, fraction]) => {
    const part = element("span");
    part.style.cssText = `background: var(--${ink}); width: ${Math.min(fraction, 1) * 100}%`;
    return part;
  }), {class: "meter", ...attributes});
}

/** Makes the children of |parent| equal to |wanted|. It reuses the present elements, so that an
 * update neither moves the focus nor loses a click.
 * @param {Element} parent @param {Element[]} wanted */
export function update(parent, wanted) {
  if (!parent.children.length) parent.textContent = "";
  wanted.forEach((fresh, index) => {
    const old = parent.children[index];
    if (!old) return parent.append(fresh);
    if (old.tagName !== fresh.tagName) return old.replaceWith(fresh);
    for (const name of old.getAttributeNames())
      if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const {name, value} of fresh.attributes)
      if (name !== "style" && old.getAttribute(name) !== value) old.setAttribute(name, value);
    if (old instanceof HTMLElement && fresh instanceof HTMLElement) {
      old.onclick = fresh.onclick;
      if (fresh.style.length) old.style.cssText = fresh.style.cssText;
    }
    if (fresh.children.length) update(old, [...fresh.children]);
    else if (old.textContent !== fresh.textContent) old.textContent = fresh.textContent;
  });
  while (parent.children.length > wanted.length) parent.children[wanted.length].remove();
}

export const colour = (/** @type {string} */ name) =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);

/** Sizes and clears a canvas.
 * @param {Element} node @param {number} width @param {number} height */
export function penFor(node, width, height) {
  const canvas = /** @type {HTMLCanvasElement} */ (node);
  canvas.style.height = `${height}px`;
  canvas.width = width * devicePixelRatio;
  canvas.height = height * devicePixelRatio;
  const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  pen.scale(devicePixelRatio, devicePixelRatio);
  pen.font = "12px system-ui, sans-serif";
  return pen;
}

export const number = new Intl.NumberFormat("en").format;

/** @param {number} count @param {string} noun */
export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

/** @param {number} value @param {[number, string][]} units the largest first */
function scaled(value, units) {
  const [size, name] = units.find(unit => value >= unit[0]) || units[units.length - 1];
  return `${Number((value / size).toFixed(value < 10 * size ? 1 : 0))} ${name}`;
}

export const bytes = (/** @type {number} */ count) =>
  scaled(count, [[1e12, "TB"], [1e9, "GB"], [1e6, "MB"], [1e3, "kB"], [1, "B"]]);

export const duration = (/** @type {number} */ seconds) => seconds > 0
  ? scaled(seconds, [[3600, "h"], [60, "min"], [1, "s"], [1e-3, "ms"], [1e-6, "µs"]]) : "0 s";

/** @template T, K @param {Iterable<T>} items @param {(item: T) => K} keyOf */
export function groupBy(items, keyOf) {
  /** @type {Map<K, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item), group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return groups;
}
