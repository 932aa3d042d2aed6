# The built-in mix `pretraining`: one job trains on 24 racks for ever, beside a backlog, while nodes fail.
# The rates and repair times follow the public InfiniteHBD-Trace of stepfun-ai, which is not of GB200.
# The drained share and the times for starts and checkpoints are assumptions.
failures:
- {rate: 0.001, down: {median: 20m, sigma: 0.5}, drained: 0.8}
- {rate: 0.003, down: {median: 40h, sigma: 1.6, max: 2160h}, drained: 0.8}
classes:
- {name: long, permanent: 1, gpus: 1536, slice: 16, start: 10m, checkpoint: 30m}
- {name: gpus-4, weight: 45, gpus: 4, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-8, weight: 20, gpus: 8, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-16, weight: 15, gpus: 16, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-32, weight: 10, gpus: 32, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-64, weight: 7, gpus: 64, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-128, weight: 2, gpus: 128, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
- {name: gpus-256, weight: 1, gpus: 256, run: {median: 4h, sigma: 1.2, max: 48h}, start: 3m, checkpoint: 1h}
