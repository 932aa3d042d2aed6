# The built-in mix `locality`: `mixed`, but half of the gangs above one rack prefer a rack, and have no slices.
classes:
- {name: gpus-1, weight: 25, gpus: 1, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-2, weight: 8, gpus: 2, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-4, weight: 15, gpus: 4, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-8, weight: 15, gpus: 8, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-16, weight: 12, gpus: 16, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-32, weight: 9, gpus: 32, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-64, weight: 7, gpus: 64, run: {median: 1h, sigma: 1.4, max: 48h}}
- {name: gpus-128, weight: 2.25, gpus: 128, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: prefers-128, weight: 2.25, gpus: 128, rack: Preferred, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: gpus-256, weight: 1.25, gpus: 256, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: prefers-256, weight: 1.25, gpus: 256, rack: Preferred, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: gpus-512, weight: 0.7, gpus: 512, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: prefers-512, weight: 0.7, gpus: 512, rack: Preferred, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: gpus-1024, weight: 0.3, gpus: 1024, run: {median: 2h, sigma: 1.2, max: 48h}}
- {name: prefers-1024, weight: 0.3, gpus: 1024, rack: Preferred, run: {median: 2h, sigma: 1.2, max: 48h}}
