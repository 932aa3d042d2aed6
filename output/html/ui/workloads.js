// SPDX-License-Identifier: Apache-2.0
// The table of workloads, and one workload with its explanation.
import { address, choices, count, counted, definitions, duration, element, fill, link, localTime, table, workloadLink } from "./dom.js";
import { details } from "./details.js";

const PAGE = 100, MOST_BLOCKERS = 5;

/** @type {{head: string, sort?: string, number?: boolean, cell: (item: Workload) => Node | string}[]} */
const COLUMNS = [
  { head: "Position", sort: "position", number: true, cell: position },
  { head: "Workload", sort: "name", cell: (item) => workloadLink(item.workload, item.origin) },
  { head: "Queue", sort: "queue", cell: (item) => element("span", { title: item.queue }, item.clusterQueue || item.queue) },
  { head: "Namespace", cell: (item) => item.namespace },
  { head: "Result", sort: "result", cell: result },
  { head: "Reason", sort: "reason", cell: (item) => item.reason },
  { head: "Pods", sort: "pods", number: true, cell: (item) => `${count(item.placedPods)}/${count(item.pods)}` },
  { head: "GPUs", sort: "gpus", number: true, cell: (item) => count(item.gpus) },
  { head: "Priority", sort: "priority", number: true, cell: (item) => String(item.priority) },
  { head: "Waited", sort: "waited", number: true, cell: waited },
  { head: "Estimated start", cell: estimatedStart },
];

/** @type {(item: Workload) => string} */
function estimatedStart({ startsAt, startBasis }) {
  if (startBasis === "Guess") return "unknown";
  return startsAt && Date.parse(startsAt) < Date.now() ? "overdue" : localTime(startsAt);
}

/** Explanations have their times in UTC.
 * @type {(sentence: string) => string} */
const withLocalTimes = (sentence) => sentence.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (time) => localTime(time));

/** @type {(item: Workload) => Node | string} */
function position({ position: turn, queueLength = 0, clusterQueue, result: state }) {
  if (!turn || state === "Never") return "";
  return element("span", { title: clusterQueue && `in ${clusterQueue}` },
    element(turn === 1 ? "b" : "span", {}, count(turn)), element("span", { class: "faint" }, ` of ${count(queueLength)}`));
}

/** Returns the time from its creation until now, or until its admission.
 * @type {(item: Workload) => string} */
function waited({ created, since, placedPods, result: state }) {
  if (!created || state === "Finished") return "";
  const end = placedPods > 0 || state === "Running" ? Date.parse(since) : Date.now();
  const minutes = Math.floor((end - Date.parse(created)) / 60_000);
  return minutes > 0 ? duration(60 * minutes) : "under a minute";
}

/** @type {(item: Workload) => HTMLElement} */
function result(item) {
  return element(item.result === "Waits" ? "b" : "span", { class: ["Never", "Invalid"].includes(item.result) && "bad" }, item.result);
}

/** @type {(columns: typeof COLUMNS, parameters: URLSearchParams) => Parameters<typeof table>[0]} */
function heads(columns, parameters) {
  const descending = parameters.get("descending") === "true";
  return columns.map(({ head, sort, number }) => {
    const minor = !["Workload", "Namespace", "Result", "Reason"].includes(head);
    if (!sort) return { head, number, minor };
    const chosen = (parameters.get("sort") ?? "position") === sort;
    const href = address("workloads", { sort, descending: chosen && !descending ? "true" : "", offset: "" }, parameters);
    const text = chosen ? `${head} ${descending ? "\u2193" : "\u2191"}` : head;
    const sorted = chosen ? (descending ? "descending" : "ascending") : undefined;
    return { head: element("a", { href, "data-focus": `sort ${sort}` }, text), number, minor, sorted };
  });
}

/** @type {View<WorkloadList>} */
export const workloads = {
  path: "-/workloads",
  sent: ["search", "queue", "result", "sort", "descending", "offset"],
  title: (parameters) => (parameters.has("queue") ? `Workloads in ${parameters.get("queue")}` : "Workloads"),
  controls(parameters) {
    const input = element("input", { type: "search", placeholder: "Name, namespace, queue or reason", value: parameters.get("search") ?? "" });
    input.addEventListener("input", () => location.replace(address("workloads", { search: input.value, offset: "" }, parameters)));
    return element("div", {}, element("h1", {}, workloads.title(parameters)), element("label", {}, "Search", input));
  },
  draw({ results, matched, items }, parameters, into) {
    const filters = [["", Object.values(results).reduce((a, b) => a + b, 0)], ...Object.entries(results)].map(([name, number]) => ({
      text: `${name || "All"} ${count(Number(number))}`,
      href: address("workloads", { result: String(name), offset: "" }, parameters),
      chosen: (parameters.get("result") ?? "") === name,
    }));
    const columns = items.some(({ startsAt }) => startsAt) ? COLUMNS : COLUMNS.slice(0, -1);
    const offset = Number(parameters.get("offset"));
    /** @type {(text: string, first: number) => HTMLElement} */
    const page = (text, first) =>
      element("a", { href: address("workloads", { offset: String(first || "") }, parameters), "data-focus": text }, text);
    fill(into,
      element("div", { class: "bar" }, choices("Result", filters),
        parameters.has("queue") && link(address("workloads", { queue: "", offset: "" }, parameters), "Show all queues")),
      items.length > 0 && element("div", { class: "listing" },
        table(heads(columns, parameters), items.map((item) => columns.map(({ cell }) => cell(item))))),
      element("div", { class: "bar" },
        items.length > 0 ? `${count(offset + 1)} to ${count(offset + items.length)} of ${count(matched)}` : "No workload matches.",
        offset > 0 && page("Previous", Math.max(0, offset - PAGE)),
        offset + items.length < matched && page("Next", offset + PAGE)));
  },
};

/** @type {(title: string, ...content: import("./dom.js").Child[]) => HTMLElement} */
const section = (title, ...content) => element("section", {}, element("h2", {}, title), ...content);

/** @type {(entries: (Node | string)[][]) => HTMLElement} */
const list = (entries) => element("ul", {}, ...entries.map((entry) => element("li", {}, ...entry)));

/** @type {(explanation: Explanation) => HTMLElement} */
function levelTable({ levels = [], unit = "pod" }) {
  const columns = [`Needs ${unit}s`, "Has", "Short", "When empty"].map((head) => ({ head, number: true }));
  return table([{ head: "Level" }, { head: "Best domain" }, ...columns], levels.map((each) => [
    each.scope ?? each.alias ?? each.level,
    each.bestName ?? "All together",
    count(each.need),
    count(each.have),
    element("span", { class: each.short > 0 && "bad" }, count(each.short)),
    count(each.haveWhenEmptyAndHealthy),
  ]));
}

/** @type {(explanation: Explanation) => import("./dom.js").Child[]} */
function explained(explanation) {
  const { sentences, reservation, levels = [], blockedBy = [], blockedByCount = blockedBy.length, leftOut = [], waitsFor = [] } = explanation;
  const inTheWay = [
    ...(reservation ? [[workloadLink(reservation.holder, reservation.origin), " has reserved the hosts"]] : []),
    ...waitsFor.map((key) => [workloadLink(key), " is being evicted"]),
    ...blockedBy.slice(0, MOST_BLOCKERS).map(({ workload: key, origin, pods, domainName }) =>
      [workloadLink(key, origin), ` has ${counted(pods, "pod")}${domainName ? ` in ${domainName}` : ""}`]),
    ...(blockedByCount > MOST_BLOCKERS ? [[`and ${count(blockedByCount - MOST_BLOCKERS)} more`]] : []),
  ];
  return [
    sentences.summary && section("Why it waits", ...sentences.summary.map((each) => element("p", {}, withLocalTimes(each)))),
    section("What it asks for", list(sentences.asks.map((each) => [each]))),
    levels.length > 0 && section("What each level needs and has", levelTable(explanation)),
    inTheWay.length > 0 && section("Who is in the way", list(inTheWay)),
    leftOut.length > 0 && section("Hosts that are left out", list(leftOut.map(({ cause, count: all, nodes }) =>
      [`${count(all)} ${cause}: ${nodes.join(", ")}${all > nodes.length ? ", and more" : ""}`]))),
  ];
}

/** @type {View<WorkloadList>} */
export const workload = {
  path: "-/workloads",
  sent: ["workload"],
  title: (parameters) => parameters.get("workload") ?? "Workload",
  draw({ items }, parameters, into) {
    const item = items.find((each) => each.workload === parameters.get("workload"));
    if (!item) return fill(into, element("h1", {}, workload.title(parameters)), element("p", {}, "The server has no such workload."));
    const onMap = address("racks", { workload: item.workload, by: "gang" });
    fill(into,
      element("h1", {}, item.origin, element("span", { class: "faint" }, ` in ${item.namespace}`)),
      definitions("facts", [
        ["Result", result(item)],
        ["Reason", item.reason],
        ["Position", item.position !== undefined && item.result !== "Never" && `${count(item.position)} of ${count(item.queueLength ?? 0)} in its queue`],
        ["Detail", !item.explanation && item.message],
        ["Queue", item.queue !== item.clusterQueue && item.queue],
        [item.queue && item.queue !== item.clusterQueue ? "ClusterQueue" : "Queue",
          item.clusterQueue && link(address("workloads", { queue: item.clusterQueue }), item.clusterQueue)],
        ["Size", `${count(item.placedPods)} of ${counted(item.pods, "pod")} placed, ${counted(item.gpus, "GPU")} in all`],
        ["Priority", String(item.priority)],
        ["Limit", item.limitSeconds !== undefined && duration(item.limitSeconds)],
        ["Created", localTime(item.created)],
        ["Evicted for", item.evictedBy && workloadLink(item.evictedBy)],
        ["Hosts", item.hosts ? link(onMap, item.hosts) : item.startsAt && link(onMap, "Reserved")],
      ]),
      ...(item.explanation ? explained(item.explanation) : []),
      ...details(item));
  },
};
