// SPDX-License-Identifier: Apache-2.0
// The map of the racks, with its figures and controls.
import { address, byId, choices, count, counted, currentParameters, definitions, element, fill, link, localTime, meter, table, workloadLink } from "./dom.js";
import { Painter } from "./painter.js";

const MOST_REPAIRS = 5;

/** @type {(data: ClusterMap, parameters: URLSearchParams) => string} */
const coloring = ({ queues = [] }, parameters) => parameters.get("by") ?? (queues.length > 1 ? "queue" : "use");

/** Returns the parameters that a search keeps.
 * @type {(parameters: URLSearchParams) => URLSearchParams} */
const looks = (parameters) => new URLSearchParams([...parameters].filter(([name]) => ["by", "flavor"].includes(name)));

/** @type {(start: string, basis: string) => string} */
function startText(start, basis) {
  if (basis === "Guess") return "Its start is unknown, because it waits for jobs without a time limit.";
  return Date.parse(start) < Date.now() ? "Its start is overdue." : `Its estimated start is ${localTime(start)}.`;
}

/** @type {(domain: Domain, level: string, painter: Painter, parameters: URLSearchParams) => HTMLElement} */
function tile(domain, level, painter, parameters) {
  const { name, shortName = name, devices, free, segments, unhealthyHosts, reservedHosts } = domain;
  const href = address("racks", { level, domain: name }, parameters);
  const percent = devices > 0 ? Math.round((100 * (devices - free)) / devices) : 0;
  return element("a", { class: "tile", href, "data-focus": href },
    element("b", { title: name }, shortName),
    painter.by === "queue" ? painter.queueBar(domain) : meter(devices - free, devices),
    element("span", {}, `${percent}% used, ${count(free)} ${painter.unit} free`),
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
  const painter = new Painter(data, coloring(data, parameters), unit);
  const withHosts = data.domains.some(({ hosts }) => hosts);
  /** @type {Map<string | undefined, HTMLElement>} */
  const groups = new Map();
  const byFree = !withHosts && parameters.get("order") === "free";
  for (const domain of byFree ? [...data.domains].sort((a, b) => b.free - a.free) : data.domains) {
    const group = groups.get(domain.parent) ?? element("div", { class: withHosts ? "racks" : "tiles" });
    groups.set(domain.parent, group);
    group.append(withHosts ? painter.rack(domain) : tile(domain, data.level ?? "", painter, parameters));
  }
  const sections = [...groups].map(([parent, group]) => element("section", {},
    parent && element("h2", {}, element("span", { class: "faint" }, `${data.parentLevel} `), parent), group));
  const map = element("div", {}, (withHosts || painter.by === "queue") && painter.legend(), ...sections, withHosts && element("div", { id: "pointed" }));
  if (withHosts) listen(map);
  return map;
}

/** @type {(data: ClusterMap, parameters: URLSearchParams) => HTMLElement} */
const flavorChoices = (data, parameters) => choices("Flavor", data.flavors.map((flavor) =>
  ({ text: flavor, href: address("racks", { flavor, level: "", domain: "", workload: "" }, parameters), chosen: flavor === data.flavor })));

/** @type {(data: ClusterMap, parameters: URLSearchParams) => HTMLElement} */
function switches(data, parameters) {
  const by = coloring(data, parameters);
  const withHosts = data.domains.some(({ hosts }) => hosts);
  const colors = (withHosts ? ["use", "queue", "gang", "health"] : ["use", "queue"]).map((each) =>
    ({ text: each, href: address("racks", { by: each }, parameters), chosen: each === by }));
  const orders = ["name", "free"].map((order) =>
    ({ text: order, href: address("racks", { order }, parameters), chosen: order === (parameters.get("order") ?? "name") }));
  const whole = address("racks", { level: "", domain: "", workload: "", unhealthy: "" }, parameters);
  return element("div", { class: "bar" },
    choices("Color by", colors),
    !withHosts && choices("Order by", orders),
    !withHosts && `Open a ${data.level} to see its hosts.`,
    data.flavors.length > 1 && flavorChoices(data, parameters),
    ["domain", "workload", "unhealthy"].some((each) => parameters.has(each)) && link(whole, "Show the whole cluster"));
}

/** @type {(repairs: Repair[]) => import("./dom.js").Child[]} */
function repairLines(repairs) {
  const lines = repairs.slice(0, MOST_REPAIRS).map(({ workload, origin, state }) => element("p", {},
    workloadLink(workload, origin), " is ", element("span", { class: "bad" }, state.toLowerCase()),
    state === "Damaged" ? ": it lacks nodes. " : ": it lost a node or was submitted again, and has not run since. ", link(address("racks", { workload }), "Show its racks")));
  return [...lines, repairs.length > lines.length && element("p", {}, `And ${count(repairs.length - lines.length)} more are damaged or recovering.`)];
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
    input.addEventListener("input", () => location.replace(address("racks", { search: input.value }, looks(currentParameters()))));
    return element("label", { class: "beside" }, "Search", input);
  },
  draw(data, parameters, into) {
    const { totals, reservations, unhealthy, waitingWorkloads, hostsOutside = 0 } = data;
    const title = element("h1", {}, racks.title(parameters));
    if (!totals || totals.hosts === 0) {
      const why = parameters.has("workload") ? "This workload has no hosts."
        : parameters.has("search") ? "No host or rack has such a name."
        : unhealthy ? `All hosts${data.flavors.length > 1 ? ` of the flavor ${data.flavor}` : ""} are healthy.` : "The server has no nodes in a topology yet.";
      return fill(into, title, element("p", {}, why), data.flavors.length > 1 && flavorChoices(data, parameters));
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
      ...reservations.map(({ workload, origin, start, basis }) => element("p", {},
        link(address("racks", { workload }), "Hosts are reserved"), " for ", workloadLink(workload, origin),
        `. ${startText(start, basis)}`)),
      ...repairLines(data.repairs),
      hostsOutside > 0 && element("p", { class: "faint" }, `Not on the map, for lack of a level's label: ${counted(hostsOutside, "host")}.`),
      switches(data, parameters),
      unhealthy && table([{ head: "Host" }, { head: "Rack" }, { head: "Health" }, { head: "Workload" }], unhealthy.map((host) =>
        [host.name, link(address("racks", { search: host.name }, looks(parameters)), host.rack), host.health, host.workload && workloadLink(host.workload, host.origin)])),
      domains(data, parameters, unit));
    if (document.getElementById("pointed")) point(/** @type {HTMLElement} */ (into.lastElementChild), into.querySelector("[data-gang]:hover"));
  },
};
