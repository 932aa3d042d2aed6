# A mix for `tessera generate trace`: five sizes, each with the three priorities of queue.yaml.
classes:
- {name: low-1, weight: 150, gpus: 1, priority: low, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: low-4, weight: 150, gpus: 4, priority: low, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: low-16, weight: 120, gpus: 16, priority: low, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: low-64, weight: 60, gpus: 64, priority: low, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: low-256, weight: 20, gpus: 256, priority: low, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: normal-1, weight: 120, gpus: 1, priority: normal, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: normal-4, weight: 120, gpus: 4, priority: normal, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: normal-16, weight: 96, gpus: 16, priority: normal, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: normal-64, weight: 48, gpus: 64, priority: normal, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: normal-256, weight: 16, gpus: 256, priority: normal, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: high-1, weight: 30, gpus: 1, priority: high, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: high-4, weight: 30, gpus: 4, priority: high, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: high-16, weight: 24, gpus: 16, priority: high, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: high-64, weight: 12, gpus: 64, priority: high, run: {median: 1h, sigma: 1.2, max: 48h}}
- {name: high-256, weight: 4, gpus: 256, priority: high, run: {median: 2h, sigma: 1.2, max: 48h}}
