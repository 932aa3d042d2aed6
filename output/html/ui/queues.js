// SPDX-License-Identifier: Apache-2.0
// The tree of cohorts and queues, as a table and as a plot of GPUs.
import { address, count, counted, element, fill, link, meter, table } from "./dom.js";

const GPU = "nvidia.com/gpu", MOST_BARS = 20;
/** @type {Record<string, number | undefined>} */
const SUFFIXES = {
  m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18, Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50, Ei: 2 ** 60,
};

/** These words follow the number of the workloads that wait for a reason.
 * @type {Record<string, string | undefined>} */
const WAITING_FOR = {
  Quota: "for quota", QuotaParent: "for lent quota", TopologyFit: "for room", Fragmented: "for room in one domain",
  NodeHealth: "for healthy nodes", Reserved: "behind a reservation", BehindHead: "behind the head", Preempting: "for evictions",
  Patience: "before preempting", Gated: "at a gate", Backoff: "to be retried", MinMembers: "for their pods", "": "for their turn",
};

/** @type {Chart | undefined} */
let chart;
/** The queues whose list of resources is open, so that it stays open when the view is drawn again. */
const unfolded = new Set();

/** Returns the value of a Kubernetes quantity.
 * @type {(quantity: string | undefined) => number} */
const amount = (quantity = "0") => parseFloat(quantity) * (SUFFIXES[quantity.replace(/^[\d.]+/, "")] ?? 1);

/** @type {(resource: string, quantity: string) => string} */
function amountText(resource, quantity) {
  const value = amount(quantity);
  if (!/^(memory|hugepages-.*|.*storage)$/.test(resource)) return count(value);
  const power = Math.min(5, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${count(Math.round((10 * value) / 1024 ** power) / 10)} ${["bytes", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}

/** @type {(queue: Queue, field: "used" | "nominal" | "borrowed") => number} */
const gpus = ({ quotas }, field) => quotas.filter(({ resource }) => resource === GPU).reduce((sum, each) => sum + amount(each[field]), 0);

/** @type {(queue: Queue) => string} */
const nameOf = ({ name }) => name || "(no queue)";

/** @type {(quota: Quota) => string} */
function quotaText({ flavor, resource, used, nominal, borrowed }) {
  const borrows = borrowed && borrowed !== "0" ? `, borrows ${amountText(resource, borrowed)}` : "";
  return `${resource}${flavor && ` in ${flavor}`}: ${amountText(resource, used)}${nominal ? ` of ${amountText(resource, nominal)}` : ""}${borrows}`;
}

/** @type {(depth: number, name: import("./dom.js").Child) => HTMLElement} */
function indented(depth, name) {
  const label = element("span", {}, depth > 0 && "\u2514 ", name);
  label.style.paddingLeft = `${1.2 * Math.max(0, depth - 1)}rem`;
  return label;
}

/** @type {(queue: Queue) => import("./dom.js").Child} */
function resources({ kind, name, quotas }) {
  if (quotas.every(({ resource }) => resource === GPU) && quotas.length <= 1) return false;
  const key = `${kind} ${name}`;
  const made = element("details", { class: "folded faint" },
    element("summary", { "data-focus": key }, counted(quotas.length, "quota")), ...quotas.map((each) => element("div", {}, quotaText(each))));
  made.open = unfolded.has(key);
  made.addEventListener("toggle", () => (made.open ? unfolded.add(key) : unfolded.delete(key)));
  return made;
}

/** @type {(accounts: Account[], warnings: string[]) => HTMLElement[]} */
function recentUse(accounts, warnings) {
  if (accounts.length === 0) return [];
  /** @type {(share: number) => string} */
  const percent = (share) => `${Math.round(100 * share)} %`;
  const columns = ["Name", "Kind", "Weight", "Share of weight", "Recent use", "Share of use", "GPU-hours"].map((head, i) => ({ head, number: i > 1, minor: !/Name|Share/.test(head) }));
  const rows = accounts.map((each) => [indented(each.depth, each.name), each.kind, String(each.weight), percent(each.weightShare),
    String(Number(each.recentUse.toPrecision(3))), percent(each.useShare), count(Math.round(each.gpuHours))]);
  return [element("h2", {}, "Recent use among siblings"), ...warnings.map((each) => element("p", { class: "bad" }, `${each}.`)), table(columns, rows)];
}

/** @type {(queue: Queue, isLeaf: boolean) => import("./dom.js").Child[]} */
function row(queue, isLeaf) {
  const { name, kind, depth, admitted, pending, waitingGpus, quotas } = queue;
  const label = indented(depth, isLeaf && name ? link(address("workloads", { queue: name }), name) : element("b", {}, nameOf(queue)));
  const hasQuota = quotas.some(({ resource, nominal }) => resource === GPU && nominal);
  return [
    label,
    kind,
    hasQuota ? count(gpus(queue, "nominal")) : "-",
    count(gpus(queue, "used")),
    hasQuota && meter(gpus(queue, "used"), gpus(queue, "nominal")),
    hasQuota ? count(gpus(queue, "borrowed")) : "-",
    count(admitted),
    Object.entries(pending).map(([reason, number]) => `${count(number)} ${WAITING_FOR[reason] ?? `with the reason ${reason}`}`).join(", ") || "-",
    count(waitingGpus),
    resources(queue),
  ];
}

/** @type {(leaves: Queue[], canvas: HTMLCanvasElement) => Chart} */
function plot(leaves, canvas) {
  Chart.defaults.color = getComputedStyle(document.body).color;
  Chart.defaults.borderColor = "#80808040";
  const datasets = [
    { label: "Used within quota", backgroundColor: "#0072b2", data: leaves.map((each) => gpus(each, "used") - gpus(each, "borrowed")) },
    { label: "Borrowed", backgroundColor: "#e69f00", data: leaves.map((each) => gpus(each, "borrowed")) },
    { label: "Waiting", backgroundColor: "#00000000", borderColor: "#808080", borderWidth: 2, data: leaves.map((each) => each.waitingGpus) },
  ];
  const scales = { x: { stacked: true, title: { display: true, text: "GPUs" } }, y: { stacked: true } };
  const options = { indexAxis: "y", animation: false, maintainAspectRatio: false, scales };
  return new Chart(canvas, { type: "bar", data: { labels: leaves.map(nameOf), datasets }, options });
}

/** @type {View<QueueTree>} */
export const queues = {
  path: "-/queues",
  sent: [],
  title: () => "Queues",
  draw({ items, accounts, warnings }, _, into) {
    chart?.destroy();
    chart = undefined;
    const title = element("h1", {}, "Queues");
    if (items.length === 0) return fill(into, title, element("p", {}, "The server has no queues and no workloads yet."));
    /** @type {(queue: Queue, i: number) => boolean} */
    const isLeaf = ({ kind, depth }, i) => kind !== "Cohort" && (items[i + 1]?.depth ?? 0) <= depth;
    /** @type {(queue: Queue) => number} */
    const demand = (queue) => gpus(queue, "used") + queue.waitingGpus;
    const busiest = items.filter(isLeaf).sort((a, b) => demand(b) - demand(a)).slice(0, MOST_BARS);
    const columns = ["Name", "Kind", "GPU quota", "GPUs used", "", "Borrowed", "Admitted", "Waiting", "GPUs waiting", "By resource"]
      .map((head) => ({ head, number: /GPU|Borrowed|Admitted/.test(head), minor: !/Name|quota|used|Borrowed|^Waiting/.test(head) }));
    const canvas = element("canvas", { role: "img", "aria-label": "GPUs by queue, as in the table" });
    const frame = element("div", {}, canvas);
    frame.style.height = `${6 + 1.8 * busiest.length}rem`;
    fill(into, title, table(columns, items.map((each, i) => row(each, isLeaf(each, i)))), ...recentUse(accounts, warnings),
      element("h2", {}, busiest.length < MOST_BARS ? "GPUs by queue" : `GPUs of the ${MOST_BARS} busiest queues`),
      element("div", { class: "plots" }, frame));
    chart = plot(busiest, canvas);
  },
};
