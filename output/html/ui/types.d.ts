// SPDX-License-Identifier: Apache-2.0
// The answers that the page reads (docs/reference/http-api.md), and what it uses of Chart.js.

interface Answer { seq: number; behind: boolean }

interface Host {
  name: string; devices: number; used: number;
  health: "Healthy" | "Degraded" | "Cordoned" | "Down";
  hold?: "Reserved" | "Spare" | "Exclusive"; reservedFor?: string;
  workload?: string; origin?: string; origins?: string[]; queue?: string; several?: boolean;
}
interface Figures { usableHosts: number; devices: number; free: number; segments: number[] }
interface Domain extends Figures {
  name: string; shortName?: string; parent?: string; unhealthyHosts: number; reservedHosts: number;
  hosts?: Host[]; queues?: Record<string, number>;
}
interface Repair { workload: string; origin: string; state: "Damaged" | "Recovering" }
interface ClusterMap extends Answer {
  flavors: string[]; flavor?: string; device?: string; level?: string; parentLevel?: string; hostsOutside?: number;
  totals?: Figures & { hosts: number; racks: number; queues: Record<string, number> };
  queues?: string[]; repairs: Repair[];
  waitingWorkloads: number; unhealthy?: (Host & { rack: string })[];
  reservations: { workload: string; origin: string; start: string; basis: string }[];
  domains: Domain[];
}

interface Explanation {
  unit?: string;
  sentences: { summary?: string[]; asks: string[] };
  reservation?: { holder: string; origin: string };
  levels?: {
    level: string; alias?: string; scope?: string; bestName?: string;
    need: number; have: number; short: number; haveWhenEmptyAndHealthy: number;
  }[];
  blockedBy?: { workload: string; origin: string; pods: number; domainName?: string }[];
  blockedByCount?: number;
  leftOut?: { cause: string; count: number; nodes: string[] }[];
  waitsFor?: string[];
}
interface Workload {
  workload: string; namespace: string; origin: string; queue: string; clusterQueue: string; result: string; reason: string;
  pods: number; placedPods: number; gpus: number; priority: number; position?: number; queueLength?: number;
  since: string; created?: string; startsAt?: string; startBasis?: string; limitSeconds?: number; evictedBy?: string; message?: string; hosts?: string;
  explanation?: Explanation;
}
interface WorkloadList extends Answer { results: Record<string, number>; matched: number; items: Workload[] }

interface PodList { items: { name: string; group: string; rank: number; node?: string }[] }

interface Quota { flavor: string; resource: string; used: string; nominal?: string; borrowed?: string }
interface Queue {
  name: string; kind: string; depth: number; admitted: number; waitingGpus: number;
  pending: Record<string, number>; quotas: Quota[];
}
interface Account {
  kind: string; name: string; depth: number; weight: number; weightShare: number; recentUse: number; useShare: number; gpuHours: number;
}
interface QueueTree extends Answer { items: Queue[]; accounts: Account[]; warnings: string[] }

/** One of the page's views. Its parameters are those of the address, after the question mark. */
interface View<Data = Answer> {
  /** The path to read, and which of the parameters go with it. */
  path: string; sent: string[];
  title(parameters: URLSearchParams): string;
  /** What stays while the rest is drawn anew. */
  controls?(parameters: URLSearchParams): Node;
  draw(data: Data, parameters: URLSearchParams, into: HTMLElement): void;
}

declare class Chart {
  static defaults: { color: string; borderColor: string };
  constructor(canvas: HTMLCanvasElement, configuration: object);
  destroy(): void;
}
