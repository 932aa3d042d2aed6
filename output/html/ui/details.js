// SPDX-License-Identifier: Apache-2.0
// The racks, the pods and the YAML of one workload. Each is read when the user opens it.
import { address, count, element, fill, link, table } from "./dom.js";
import { get } from "./requests.js";

const MOST_PODS = 1000;
/** The parts that are open, so that they stay open when the view is drawn again. */
const opened = new Set();

/** @type {(value: unknown, indent?: string) => string} */
function yaml(value, indent = "") {
  if (typeof value !== "object" || value === null || Object.keys(value).length === 0) return ` ${JSON.stringify(value)}\n`;
  const entries = Object.entries(value).map(([key, each]) => {
    const text = yaml(each, `${indent}  `);
    if (Array.isArray(value)) return `${indent}- ${text.trimStart()}`;
    return `${indent}${/^[a-zA-Z][\w./-]*$/.test(key) ? key : JSON.stringify(key)}:${text}`;
  });
  return `\n${entries.join("")}`;
}

/**
 * @template Data
 * @param {string} title
 * @param {string} path
 * @param {(data: Data) => import("./dom.js").Child[]} draw
 * @returns {HTMLElement}
 */
function part(title, path, draw) {
  const content = element("div", {}, "Loading");
  const made = element("details", {}, element("summary", { "data-focus": title }, title), content);
  made.addEventListener("toggle", async () => {
    if (!made.open) return void opened.delete(title);
    opened.add(title);
    try {
      const response = await get(path);
      const body = await response.json();
      fill(content, ...(response.ok ? draw(body) : [`The server answers: ${body.message}.`]));
    } catch {
      fill(content, "The server cannot be reached.");
    }
  });
  made.open = opened.has(title);
  return made;
}

/** @type {(map: ClusterMap) => import("./dom.js").Child[]} */
const racks = ({ domains, level }) =>
  [element("ul", {}, ...domains.map(({ name }) => element("li", {}, link(address("racks", { level, domain: name }), name))))];

/** @type {(list: PodList) => import("./dom.js").Child[]} */
const pods = ({ items }) => [
  table([{ head: "Pod" }, { head: "Group" }, { head: "Rank", number: true }, { head: "Node" }],
    items.slice(0, MOST_PODS).map(({ name, group, rank, node }) => [name, group, String(rank), node])),
  items.length > MOST_PODS && `These are the first ${count(MOST_PODS)} of ${count(items.length)} pods.`,
];

/** @type {(item: Workload) => import("./dom.js").Child[]} */
export function details({ workload, placedPods }) {
  const [namespace, name] = workload.split("/").map(encodeURIComponent);
  const path = `apis/kueue.x-k8s.io/v1beta2/namespaces/${namespace}/workloads/${name}`;
  return [
    placedPods > 0 && part("Racks", `-/map?${new URLSearchParams({ workload })}`, racks),
    placedPods > 0 && part("Pods", `${path}/pods`, pods),
    part("YAML", path, (object) => [element("pre", {}, yaml(object).trim())]),
  ];
}
