# The built-in mix `campaign`: as `pretraining`, but the long job is submitted again after each day of work.
failures:
- {rate: 0.001, down: {median: 20m, sigma: 0.5}, drained: 0.8}
- {rate: 0.003, down: {median: 40h, sigma: 1.6, max: 2160h}, drained: 0.8}
classes:
- {name: long, permanent: 1, gpus: 1536, slice: 16, start: 10m, checkpoint: 30m, resubmit: {every: 24h, gap: 10m}}
- {name: gpus-4, weight: 45, gpus: 4, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-8, weight: 20, gpus: 8, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-16, weight: 15, gpus: 16, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-32, weight: 10, gpus: 32, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-64, weight: 7, gpus: 64, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-128, weight: 2, gpus: 128, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-256, weight: 1, gpus: 256, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
