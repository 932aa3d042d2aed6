// SPDX-License-Identifier: Apache-2.0
// Makes elements. A string always becomes a text node, so no name or message is read as markup.

/** @typedef {Node | string | false | undefined} Child */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string | false | undefined>} attributes
 * @param {Child[]} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, attributes, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value) made.setAttribute(name, value);
  }
  fill(made, ...children);
  return made;
}

/** @type {(parent: HTMLElement, ...children: Child[]) => void} */
export function fill(parent, ...children) {
  parent.replaceChildren(...children.filter((child) => child !== false && child !== undefined));
}

/** @type {(id: string) => HTMLElement} */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * The address of a view, with the parameters of `kept` and these changes. An empty value removes one.
 * @type {(view: string, changes?: Record<string, string | undefined>, kept?: URLSearchParams) => string}
 */
export function address(view, changes = {}, kept = undefined) {
  const parameters = new URLSearchParams(kept);
  for (const [name, value] of Object.entries(changes)) {
    if (value) parameters.set(name, value);
    else parameters.delete(name);
  }
  const query = parameters.toString().replaceAll("%2F", "/");
  return `#/${view}${query && "?"}${query}`;
}

/** @type {() => URLSearchParams} */
export const currentParameters = () => new URLSearchParams(/\?(.*)$/.exec(location.hash)?.[1]);

/** @type {(href: string, text: string) => HTMLElement} */
export const link = (href, text) => element("a", { href, "data-focus": `${href} ${text}` }, text);

/** @type {(key: string, text?: string) => HTMLElement} */
export const workloadLink = (key, text = key) => link(address("workload", { workload: key }), text);

/**
 * Links of which one is the present choice.
 * @type {(label: string, options: {text: string, href: string, chosen: boolean}[]) => HTMLElement}
 */
export function choices(label, options) {
  const links = options.map(({ text, href, chosen }) =>
    element("a", { href, "aria-current": chosen && "true", "data-focus": `${label} ${href}` }, text));
  return element("nav", { "aria-label": label }, element("span", { class: "faint" }, label), ...links);
}

/** @type {(kind: string, entries: [string, Child][]) => HTMLElement} */
export function definitions(kind, entries) {
  const pairs = entries.filter(([, value]) => value).map(([term, value]) => [element("dt", {}, term), element("dd", {}, value)]);
  return element("dl", { class: kind }, ...(kind === "figures" ? pairs.map((pair) => element("div", {}, ...pair)) : pairs.flat()));
}

/** A narrow screen leaves out the columns that are `minor`.
 * @type {(columns: {head: Child, number?: boolean, minor?: boolean, sorted?: string}[], rows: Child[][]) => HTMLElement} */
export function table(columns, rows) {
  const classes = columns.map(({ number, minor }) => [number && "number", minor && "minor"].filter(Boolean).join(" "));
  const heads = columns.map(({ head, sorted }, i) =>
    element("th", { scope: "col", class: classes[i], "aria-sort": sorted }, head));
  const lines = rows.map((row) =>
    element("tr", {}, ...row.map((cell, i) => element("td", { class: classes[i] }, cell))));
  return element("table", {}, element("thead", {}, element("tr", {}, ...heads)), element("tbody", {}, ...lines));
}

/** @type {(part: number, whole: number) => HTMLElement} */
export function meter(part, whole) {
  const filled = element("span", {});
  filled.style.width = `${whole > 0 ? Math.min(100, (100 * part) / whole) : 0}%`;
  return element("span", { class: "meter", "aria-hidden": "true" }, filled);
}

const numbers = new Intl.NumberFormat("en");
/** @type {(value: number) => string} */
export const count = (value) => numbers.format(value);

/** @type {(value: number, noun: string) => string} */
export const counted = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

/** Returns the two largest units, as in "3 days" or "1 hour 30 minutes".
 * @type {(seconds: number) => string} */
export function duration(seconds) {
  const amounts = [Math.floor(seconds / 86400), Math.floor(seconds / 3600) % 24, Math.floor(seconds / 60) % 60, seconds % 60];
  const first = amounts.findIndex((amount) => amount > 0);
  const parts = ["day", "hour", "minute", "second"].map((unit, i) => i <= first + 1 && amounts[i] > 0 && counted(amounts[i], unit));
  return parts.filter(Boolean).join(" ") || "0 seconds";
}

/** @type {(time: string | undefined) => string} */
export const localTime = (time) =>
  time ? new Date(time).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" }) : "";
