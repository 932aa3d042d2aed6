# For 5,556 racks. The first class fills 90% of them at once, and the others compete for the rest.
classes:
- {name: running, permanent: 5000, gpus: 72, pods: 18, priority: high}
- {name: notebooks, weight: 30, gpus: 1, run: {mean: 1h}, priority: high}
- {name: tests, weight: 30, gpus: 8, run: {mean: 1h}, priority: normal}
- {name: sweeps, weight: 30, gpus: 32, run: {mean: 1h}, priority: low}
- {name: tuning, weight: 6, gpus: 64, run: {mean: 1h}, priority: normal}
- {name: training, weight: 4, gpus: 512, run: {mean: 1h}, priority: high, checkpoint: 10m}
