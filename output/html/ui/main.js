// SPDX-License-Identifier: Apache-2.0
// Start here. Reads the view that the address names about once a second, and draws it when it has changed.
import { byId, currentParameters, fill } from "./dom.js";
import { queues } from "./queues.js";
import { racks } from "./racks.js";
import { get, TOKEN } from "./requests.js";
import { workload, workloads } from "./workloads.js";

/** @type {Map<string, View>} */
const VIEWS = new Map(Object.entries({ racks, workloads, workload, queues }));
const PAUSE_MS = 800, PATIENCE_MS = 5000;
/** An explanation tells times relative to now, so it is read again even if nothing has changed. */
const FRESH_MS = 30000;

/** What is on the page. A new address gets a new one, which ends the requests for the last. */
class Visit {
  constructor() {
    const [, name] = /^#\/(\w+)/.exec(location.hash) ?? [];
    this.name = VIEWS.has(name) ? name : "racks";
    this.view = /** @type {View} */ (VIEWS.get(this.name));
    this.parameters = currentParameters();
    this.drawn = "";
    this.seq = 0;
    this.readAt = 0;
    this.timer = 0;
  }

  /** @returns {Promise<Response>} */
  ask() {
    const query = new URLSearchParams([...this.parameters].filter(([name]) => this.view.sent.includes(name)));
    if (this.seq > 0 && Date.now() < this.readAt + FRESH_MS) query.set("after", String(this.seq));
    return get(`${this.view.path}?${query}`);
  }

  /** @param {Answer} data */
  draw({ seq, behind, ...rest }) {
    if (seq !== this.seq || !behind) this.readAt = Date.now();
    this.seq = seq;
    const since = new Date(this.readAt).toLocaleTimeString();
    report(behind ? `The server is busy. Last update ${since}` : "Live");
    // The table of workloads shows minutes of waiting.
    const text = JSON.stringify([rest, this.name === "workloads" && new Date().getMinutes()]);
    if (text === this.drawn) return;
    this.drawn = text;
    const focused = document.activeElement?.getAttribute("data-focus");
    this.view.draw({ seq, behind, ...rest }, this.parameters, byId("view"));
    if (!focused) return;
    const again = [...document.querySelectorAll("[data-focus]")].find((each) => each.getAttribute("data-focus") === focused);
    if (again instanceof HTMLElement) again.focus({ preventScroll: true });
  }

  /** @returns {Promise<boolean>} false if only a token can help */
  async read() {
    const response = await this.ask();
    const body = response.status === 204 ? undefined : await response.json();
    if (visit !== this) return false;
    if (response.status === 401) {
      askForToken();
      return false;
    }
    if (response.ok) showWarning(response.headers.get("Warning") ?? "");
    if (response.status === 429) report("The server is busy");
    else if (!response.ok) report("Error", `The server answers: ${body.message}.`);
    else if (body) this.draw(body);
    else report("Live");
    return true;
  }

  /** @returns {Promise<void>} */
  async follow() {
    const unreachable = () => {
      this.seq = 0;  // it may be another server that comes back
      if (visit === this) report("Not connected", "The server cannot be reached. What you see may be old.");
    };
    const patience = setTimeout(unreachable, PATIENCE_MS);
    const goesOn = (document.hidden && this.drawn !== "") || (await this.read().catch(() => (unreachable(), true)));
    clearTimeout(patience);
    if (goesOn && visit === this) this.timer = setTimeout(() => this.follow(), PAUSE_MS);
  }
}

/** @type {Visit | undefined} */
let visit;

/** @type {(status: string, trouble?: string) => void} */
function report(status, trouble = "") {
  // A screen reader tells each change of these two.
  if (byId("status").textContent !== status) fill(byId("status"), status);
  if (byId("trouble").textContent !== trouble) fill(byId("trouble"), trouble);
  byId("trouble").hidden = !trouble;
  document.querySelector("main")?.classList.toggle("stale", trouble !== "");
}

/**
 * A standby says in this header that it is one, and names the leader.
 * @type {(header: string) => void}
 */
function showWarning(header) {
  const warning = /^299 - "(.*)"$/.exec(header)?.[1]?.replace(/\\(.)/g, "$1");
  const text = warning ? `Note: ${warning}.` : "";
  if (byId("notice").textContent !== text) fill(byId("notice"), text);
  byId("notice").hidden = !text;
}

/** @type {() => void} */
function askForToken() {
  report("Not signed in", sessionStorage.getItem(TOKEN) ? "The server does not know this token." : "This server needs a token.");
  sessionStorage.removeItem(TOKEN);
  fill(byId("view"));
  byId("login").hidden = false;
  byId("token").focus();
}

/** @type {() => void} */
function open() {
  const last = visit;
  clearTimeout(last?.timer);
  visit = new Visit();
  const { name, view, parameters } = visit;
  document.title = `${view.title(parameters)} - Tessera`;
  for (const tab of document.querySelectorAll("header nav a")) {
    if (tab.getAttribute("href")?.startsWith(`#/${name}`)) tab.setAttribute("aria-current", "page");
    else tab.removeAttribute("aria-current");
  }
  if (name !== last?.name) fill(byId("view"));
  const focused = document.activeElement;
  const isTyping = focused instanceof HTMLInputElement && byId("controls").contains(focused) && focused.value === (parameters.get("search") ?? "");
  if (name !== last?.name || !isTyping) fill(byId("controls"), view.controls?.(parameters));
  void visit.follow();
}

byId("login").addEventListener("submit", (event) => {
  event.preventDefault();
  const input = /** @type {HTMLInputElement} */ (byId("token"));
  // A header takes only these characters, and no token has others.
  sessionStorage.setItem(TOKEN, input.value.trim().replace(/[^!-~]/g, "?"));
  input.value = "";
  byId("login").hidden = true;
  open();
});
addEventListener("hashchange", open);
open();
