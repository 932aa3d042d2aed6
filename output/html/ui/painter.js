// SPDX-License-Identifier: Apache-2.0
// Draws the hosts of the map and its legend. Each cell has a character besides its color, as in `tessera rackmap`.
import { address, count, counted, element, workloadLink } from "./dom.js";

/** @typedef {{mark: string, kind: string, meaning: string, color?: string, gang?: string}} Look */

const LETTERS = "abcdefghijklmnopqstuvwyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const COLORS = ["#56b4e9", "#e69f00", "#4cc7a0", "#e0a3c6", "#f0e442", "#b3a6f2", "#f2956b", "#a8c8c8"];
const BROKEN = { Down: "x", Cordoned: "-", Degraded: "!" };
const HELD = { Reserved: ["~", "reserved"], Spare: ["r", "held spare"], Exclusive: ["=", "in an exclusive domain"] };
const MOST_IN_LEGEND = 24;

/** The first 400 numbers get different pairs of a letter and a color.
 * @type {(number: number, meaning: string) => Look} */
function numbered(number, meaning) {
  const color = COLORS[(number + Math.floor(number / (4 * LETTERS.length))) % COLORS.length];
  return { mark: LETTERS[number % LETTERS.length], kind: "gang", meaning, color };
}

/** @type {(host: Host) => Look} */
function useLook({ used, devices }) {
  if (used === 0) return { mark: ".", kind: "", meaning: "free" };
  const full = used >= devices;
  return { mark: used > 9 ? "+" : String(used), kind: full ? "full" : "part", meaning: full ? "all in use" : "some in use" };
}

/** @type {(look: Look, more?: string) => HTMLElement} */
function cell({ mark, kind, color }, more = "") {
  const made = element("a", { class: `host ${kind} ${more}` }, mark);
  if (color) made.style.backgroundColor = color;
  return made;
}

/** Draws racks, and collects what the legend must explain. */
export class Painter {
  /**
   * @param {ClusterMap} data
   * @param {string} by
   * @param {string} unit
   */
  constructor({ queues = [], totals, repairs }, by, unit) {
    this.by = by;
    this.unit = unit;
    this.queues = new Map(queues.map((name, i) => [name, numbered(i, name || "(no queue)")]));
    this.hostsOfQueues = Object.entries(totals?.queues ?? {});
    this.repairs = new Map(repairs.map(({ workload, state }) => [workload, state.toLowerCase()]));
    /** @type {Map<string, Look & {hosts: number}>} */
    this.gangs = new Map();
    /** The legend explains these looks after the gangs or queues.
     * @type {Map<string, Look>} */
    this.others = new Map();
  }

  /** @type {(host: Host) => Look} */
  holderLook({ workload, origin, queue = "", several, used }) {
    if (!workload) return used > 0 ? { mark: "*", kind: "part", meaning: "other pods" } : { mark: ".", kind: "", meaning: "free" };
    if (this.by === "queue") return this.queues.get(queue) ?? numbered(0, queue);
    if (several) return { mark: "+", kind: "full", meaning: "several gangs" };
    const look = this.gangs.get(workload) ?? { ...numbered(this.gangs.size, origin ?? workload), gang: workload, hosts: 0 };
    this.gangs.set(workload, look);
    ++look.hosts;
    return look;
  }

  /** @type {(host: Host) => Look} */
  lookOf(host) {
    const { health, hold, used, workload } = host;
    const showsHolders = this.by === "gang" || this.by === "queue";
    if (health === "Down" || (health !== "Healthy" && !(showsHolders && (workload || used > 0 || health === "Degraded")))) {
      return { mark: BROKEN[health], kind: "broken", meaning: health.toLowerCase() };
    }
    if (this.by === "health") return { mark: ".", kind: "", meaning: "healthy" };
    if (hold && used === 0 && !(showsHolders && workload)) return { mark: HELD[hold][0], kind: "held", meaning: HELD[hold][1] };
    return showsHolders ? this.holderLook(host) : useLook(host);
  }

  /** @type {(host: Host) => string} */
  describe({ name, used, devices, health, hold, reservedFor, workload = "", origin, origins, queue }) {
    const parts = [
      `${used} of ${devices} ${this.unit} in use`,
      origins ? `held by ${origins.join(", ")}` : origin && `held by ${origin}${queue ? ` of queue ${queue}` : ""}`,
      this.repairs.has(workload) && `which is ${this.repairs.get(workload)}`,
      health !== "Healthy" && health.toLowerCase(),
      hold && HELD[hold][1] + (reservedFor ? ` for ${reservedFor}` : ""),
    ];
    return `${name}: ${parts.filter(Boolean).join(", ")}`;
  }

  /** @type {(host: Host) => HTMLElement} */
  host(host) {
    const look = this.lookOf(host);
    if (!look.color) this.others.set(look.meaning, look);
    const gang = host.workload ?? host.reservedFor;
    const repair = this.repairs.get(gang ?? "") ?? "";
    if (repair) this.others.set(repair, { mark: "\u00a0", kind: repair, meaning: `of a ${repair} gang` });
    const reserved = host.hold === "Reserved" && this.by !== "health";
    if (reserved && host.used > 0) this.others.set("later", { mark: "\u00a0", kind: "reserved", meaning: "in use, and reserved" });
    const unhealthy = host.health !== "Healthy" && look.kind !== "broken";
    if (unhealthy) this.others.set("unhealthy", { mark: "\u00a0", kind: "unhealthy", meaning: "cordoned or degraded" });
    const made = cell(look, `${repair} ${reserved ? "reserved" : ""} ${unhealthy ? "unhealthy" : ""}`);
    if (gang) made.setAttribute("href", address("workload", { workload: gang }));
    else made.setAttribute("role", "img");
    Object.assign(made.dataset, { focus: `host ${host.name}`, gang: gang ?? "", holder: host.reservedFor ?? "" });
    made.setAttribute("aria-label", this.describe(host));
    made.tabIndex = -1;
    return made;
  }

  /** @type {(rack: Domain) => HTMLElement} */
  rack({ name, shortName = name, hosts = [], free }) {
    return element("div", { class: "rack", role: "group", "aria-label": name },
      element("span", { title: name }, shortName),
      element("div", { class: "hosts" }, ...hosts.map((host) => this.host(host))),
      element("span", {}, `${count(free)} ${this.unit} free`));
  }

  /** Returns a bar that divides the hosts of a domain among the queues.
   * @type {(domain: Domain) => HTMLElement} */
  queueBar({ queues = {}, usableHosts }) {
    const whole = Math.max(1, usableHosts, Object.values(queues).reduce((a, b) => a + b, 0));
    return element("span", { class: "meter shares" }, ...Object.entries(queues).map(([name, hosts]) => {
      const part = element("span", { title: `${name}: ${counted(hosts, "host")}` });
      Object.assign(part.style, { width: `${(100 * hosts) / whole}%`, background: this.queues.get(name)?.color });
      return part;
    }));
  }

  /** Lists the gangs or queues that hold the most hosts, and then the other looks.
   * @returns {HTMLElement} */
  legend() {
    const queues = this.by === "queue" ? this.hostsOfQueues.map(([name, hosts]) => ({ ...(this.queues.get(name) ?? numbered(0, name)), hosts })) : [];
    const holders = [...queues, ...this.gangs.values()];
    const largest = new Set([...holders].sort((a, b) => b.hosts - a.hosts).slice(0, MOST_IN_LEGEND));
    const entries = holders.filter((each) => largest.has(each)).map((look) => element("li", { "data-gang": look.gang }, cell(look),
      look.gang ? workloadLink(look.gang, look.meaning) : look.meaning,
      !look.gang && element("span", { class: "faint" }, ` ${counted(look.hosts, "host")}`)));
    return element("ul", { class: "legend", "aria-label": "Legend" }, ...entries,
      holders.length > largest.size && element("li", { class: "faint" }, `and ${count(holders.length - largest.size)} smaller ones`),
      ...[...this.others.values()].map((look) => element("li", {}, cell(look), look.meaning)));
  }
}
