// SPDX-License-Identifier: Apache-2.0
// The map. Each cell has a character besides its colour, and these are the characters of `tessera rackmap`.
import { address, byId, choices, count, counted, definitions, element, fill, link, localTime, meter, table, workloadLink } from "./dom.js";

/** @typedef {{mark: string, kind: string, meaning: string, color?: string, href?: string}} Look */

const LETTERS = "abcdefghijklmnopqstuvwyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const COLORS = ["#56b4e9", "#e69f00", "#4cc7a0", "#e0a3c6", "#f0e442", "#b3a6f2", "#f2956b", "#a8c8c8"];
const BROKEN = { Down: "x", Cordoned: "-", Degraded: "!" };
const HELD = { Reserved: ["~", "reserved"], Spare: ["r", "held spare"], Exclusive: ["=", "in an exclusive domain"] };
const MOST_GANGS_IN_LEGEND = 24;

/** @type {(host: Host, gangs: Map<string, number>) => Look} */
function gangLook({ workload, origin, several, used }, gangs) {
  if (several) return { mark: "+", kind: "full", meaning: "several gangs" };
  if (!workload) return used > 0 ? { mark: "*", kind: "part", meaning: "other pods" } : { mark: ".", kind: "", meaning: "free" };
  const number = gangs.get(workload) ?? gangs.size;
  gangs.set(workload, number);
  const color = COLORS[number % COLORS.length];
  return { mark: LETTERS[number] ?? "#", kind: "gang", meaning: origin ?? workload, color, href: workload };
}

/** @type {(host: Host, by: string, gangs: Map<string, number>) => Look} */
function lookOf(host, by, gangs) {
  const { health, hold, used, devices } = host;
  if (health !== "Healthy" && (health !== "Degraded" || by !== "gang")) {
    return { mark: BROKEN[health], kind: "broken", meaning: health.toLowerCase() };
  }
  if (by === "health") return { mark: ".", kind: "", meaning: "healthy" };
  if (hold && used === 0 && (by !== "gang" || !host.workload)) return { mark: HELD[hold][0], kind: "held", meaning: HELD[hold][1] };
  if (by === "gang") return gangLook(host, gangs);
  if (used === 0) return { mark: ".", kind: "", meaning: "free" };
  const full = used >= devices;
  return { mark: used > 9 ? "+" : String(used), kind: full ? "full" : "part", meaning: full ? "all in use" : "some in use" };
}

/** @type {(host: Host, unit: string) => string} */
function describe({ name, used, devices, health, hold, reservedFor, origin, several }, unit) {
  const parts = [
    `${used} of ${devices} ${unit} in use`,
    origin && `held by ${origin}${several ? " and others" : ""}`,
    health !== "Healthy" && health.toLowerCase(),
    hold && HELD[hold][1] + (reservedFor ? ` for ${reservedFor}` : ""),
  ];
  return `${name}: ${parts.filter(Boolean).join(", ")}`;
}

/** @type {(look: Look, more?: string) => HTMLElement} */
function cell({ mark, kind, color }, more = "") {
  const made = element("a", { class: `host ${kind} ${more}` }, mark);
  if (color) made.style.background = color;
  return made;
}

/** Draws racks, and collects what the legend must explain. */
class Painter {
  /**
   * @param {string} by
   * @param {string} unit
   */
  constructor(by, unit) {
    this.by = by;
    this.unit = unit;
    /** @type {Map<string, number>} */
    this.gangs = new Map();
    /** @type {Map<string, Look>} */
    this.looks = new Map();
  }

  /** @type {(host: Host) => HTMLElement} */
  host(host) {
    const look = lookOf(host, this.by, this.gangs);
    const reserved = host.hold === "Reserved" && this.by !== "health";
    if (reserved && host.used > 0) this.looks.set("later", { mark: "\u00a0", kind: "reserved", meaning: "in use, and reserved" });
    this.looks.set(look.href ?? look.meaning, look);
    const made = cell(look, reserved ? "reserved" : "");
    const gang = host.workload ?? host.reservedFor;
    if (gang) made.setAttribute("href", address("workload", { workload: gang }));
    else made.setAttribute("role", "img");
    Object.assign(made.dataset, { focus: `host ${host.name}`, gang: gang ?? "", holder: host.reservedFor ?? "" });
    made.setAttribute("aria-label", describe(host, this.unit));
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

  /** @returns {HTMLElement} */
  legend() {
    const looks = [...this.looks.values()].sort((a, b) => Number(!a.href) - Number(!b.href));
    const shown = looks.filter(({ href }) => !href || this.gangs.size <= MOST_GANGS_IN_LEGEND);
    return element("ul", { class: "legend", "aria-label": "Legend" }, ...shown.map((look) =>
      element("li", { "data-gang": look.href }, cell(look), look.href ? workloadLink(look.href, look.meaning) : look.meaning)));
  }
}

/** @type {(domain: Domain, level: string, unit: string, parameters: URLSearchParams) => HTMLElement} */
function tile({ name, shortName = name, devices, free, segments, unhealthyHosts, reservedHosts }, level, unit, parameters) {
  const href = address("racks", { level, domain: name }, parameters);
  const percent = devices > 0 ? Math.round((100 * (devices - free)) / devices) : 0;
  return element("a", { class: "tile", href, "data-focus": href },
    element("b", { title: name }, shortName),
    meter(devices - free, devices),
    element("span", {}, `${percent}% used, ${count(free)} ${unit} free`),
    element("span", { class: "faint" }, `${counted(segments[0], "segment")} of 16`),
    unhealthyHosts > 0 && element("span", { class: "bad" }, `! ${count(unhealthyHosts)} unhealthy`),
    reservedHosts > 0 && element("span", {}, `~ ${count(reservedHosts)} reserved`));
}

/** @type {(map: HTMLElement, target: EventTarget | null) => void} */
function point(map, target) {
  const at = target instanceof Element ? target.closest("[data-gang]") : null;
  const gang = at?.getAttribute("data-gang");
  fill(byId("pointed"), at?.getAttribute("aria-label") ?? "Point at a host, or move to it with the arrow keys.");
  map.classList.toggle("pointing", Boolean(gang));
  for (const host of map.querySelectorAll(".host")) {
    const owner = host.closest("[data-gang]");
    host.classList.toggle("pointed", [owner?.getAttribute("data-gang"), owner?.getAttribute("data-holder")].includes(gang || "/"));
  }
}

/** The map is one stop for Tab. The arrow keys move within a rack, and to the same place in the next.
 * @type {(map: HTMLElement, event: KeyboardEvent) => void} */
function move(map, event) {
  const from = /** @type {HTMLElement} */ (event.target);
  const rows = [...map.querySelectorAll(".hosts")];
  const row = rows.findIndex((each) => each === from.parentElement);
  const [across, down] = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key] ?? [0, 0];
  if (row < 0 || (across === 0 && down === 0) || event.altKey) return;
  event.preventDefault();
  const hosts = rows[row + down]?.children ?? [];
  const to = hosts[Math.min([...rows[row].children].indexOf(from) + across, hosts.length - 1)];
  if (to instanceof HTMLElement) to.focus();
}

/** @type {(map: HTMLElement) => void} */
function listen(map) {
  let stop = map.querySelector(".hosts .host");
  stop?.setAttribute("tabindex", "0");
  map.addEventListener("mouseover", (event) => point(map, event.target));
  map.addEventListener("mouseleave", () => point(map, null));
  map.addEventListener("keydown", (event) => move(map, event));
  map.addEventListener("focusin", ({ target }) => {
    point(map, target);
    if (!(target instanceof Element && target.matches(".hosts .host"))) return;
    stop?.setAttribute("tabindex", "-1");
    (stop = target).setAttribute("tabindex", "0");
  });
}

/** @type {(data: ClusterMap, parameters: URLSearchParams, unit: string) => HTMLElement} */
function domains(data, parameters, unit) {
  const painter = new Painter(parameters.get("by") ?? "use", unit);
  const withHosts = data.domains.some(({ hosts }) => hosts);
  /** @type {Map<string | undefined, HTMLElement>} */
  const groups = new Map();
  const byFree = !withHosts && parameters.get("order") === "free";
  for (const domain of byFree ? [...data.domains].sort((a, b) => b.free - a.free) : data.domains) {
    const group = groups.get(domain.parent) ?? element("div", { class: withHosts ? "racks" : "tiles" });
    groups.set(domain.parent, group);
    group.append(withHosts ? painter.rack(domain) : tile(domain, data.level ?? "", unit, parameters));
  }
  const sections = [...groups].map(([parent, group]) => element("section", {},
    parent && element("h2", {}, element("span", { class: "faint" }, `${data.parentLevel} `), parent), group));
  const map = element("div", {}, withHosts && painter.legend(), ...sections, withHosts && element("div", { id: "pointed" }));
  if (withHosts) listen(map);
  return map;
}

/** @type {(data: ClusterMap, parameters: URLSearchParams) => HTMLElement} */
function switches(data, parameters) {
  const by = parameters.get("by") ?? "use";
  const colors = ["use", "gang", "health"].map((each) =>
    ({ text: each, href: address("racks", { by: each }, parameters), chosen: each === by }));
  const flavors = data.flavors.map((flavor) => ({ text: flavor, href: address("racks", { flavor, by }), chosen: flavor === data.flavor }));
  const orders = ["name", "free"].map((order) =>
    ({ text: order, href: address("racks", { order }, parameters), chosen: order === (parameters.get("order") ?? "name") }));
  const withHosts = data.domains.some(({ hosts }) => hosts);
  const whole = address("racks", { level: "", domain: "", workload: "", unhealthy: "" }, parameters);
  return element("div", { class: "bar" },
    withHosts ? choices("Color by", colors) : choices("Order by", orders),
    !withHosts && `Open a ${data.level} to see its hosts.`,
    flavors.length > 1 && choices("Flavor", flavors),
    ["domain", "workload", "unhealthy"].some((each) => parameters.has(each)) && link(whole, "Show the whole cluster"));
}

/** @type {View<ClusterMap>} */
export const racks = {
  path: "-/map",
  sent: ["flavor", "level", "domain", "workload", "search", "unhealthy"],
  title: (parameters) =>
    parameters.has("domain") ? `Racks in ${parameters.get("domain")}`
    : parameters.has("workload") ? `Racks of ${parameters.get("workload")}` : parameters.has("unhealthy") ? "Racks with unhealthy hosts" : "Racks",
  controls(parameters) {
    const input = element("input", { type: "search", placeholder: "Host or rack", value: parameters.get("search") ?? "" });
    input.addEventListener("input", () => location.replace(address("racks", { search: input.value, by: parameters.get("by") ?? "" })));
    return element("label", { class: "beside" }, "Search", input);
  },
  draw(data, parameters, into) {
    const { totals, reservations, unhealthy, waitingWorkloads, hostsOutside = 0 } = data;
    const title = element("h1", {}, racks.title(parameters));
    if (!totals || totals.hosts === 0) {
      const why = parameters.has("workload") ? "This workload has no hosts."
        : parameters.has("search") ? "No host or rack has such a name."
        : unhealthy ? "All hosts are healthy." : "The server has no nodes in a topology yet.";
      return fill(into, title, element("p", {}, why));
    }
    const unit = data.device === "pods" ? "pods" : "GPUs";
    const broken = data.domains.reduce((sum, each) => sum + each.unhealthyHosts, 0);
    fill(into, title,
      definitions("figures", [
        [`${unit} in use`, `${count(totals.devices - totals.free)} of ${count(totals.devices)}`],
        [`Free ${unit}`, count(totals.free)],
        ["Free segments of 16 hosts", count(totals.segments[0])],
        ["Segments of 8", count(totals.segments[1])],
        ["Segments of 4", count(totals.segments[2])],
        ["Usable hosts", `${count(totals.usableHosts)} of ${count(totals.hosts)}`],
        ["Unhealthy hosts", broken > 0 && link(address("racks", { unhealthy: "true" }, parameters), count(broken))],
        ["Waiting workloads", waitingWorkloads > 0 ? link(address("workloads"), count(waitingWorkloads)) : "0"],
      ]),
      ...reservations.map(({ workload, origin, start }) => element("p", {},
        link(address("racks", { workload }), "Hosts are reserved"), " for ", workloadLink(workload, origin), `, to start by ${localTime(start)}.`)),
      hostsOutside > 0 && element("p", { class: "faint" }, `Not on the map, for lack of a level's label: ${counted(hostsOutside, "host")}.`),
      switches(data, parameters),
      unhealthy && table([{ head: "Host" }, { head: "Rack" }, { head: "Health" }, { head: "Workload" }], unhealthy.map((host) =>
        [host.name, link(address("racks", { search: host.name }), host.rack), host.health, host.workload && workloadLink(host.workload, host.origin)])),
      domains(data, parameters, unit));
    if (document.getElementById("pointed")) point(/** @type {HTMLElement} */ (into.lastElementChild), into.querySelector("[data-gang]:hover"));
  },
};
