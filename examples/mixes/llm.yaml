# The built-in mix `llm`: most gangs are small and short, and a few large ones take most of the GPU time.
classes:
- {name: gpus-1, weight: 62, gpus: 1, run: {median: 2m, sigma: 2.2}}
- {name: gpus-2, weight: 6, gpus: 2, run: {median: 2m, sigma: 2.2}}
- {name: gpus-4, weight: 5, gpus: 4, run: {median: 2m, sigma: 2.2}}
- {name: gpus-8, weight: 16, gpus: 8, run: {median: 2m, sigma: 2.2}}
- {name: gpus-16, weight: 4, gpus: 16, run: {median: 2m, sigma: 2.2}}
- {name: gpus-32, weight: 2.5, gpus: 32, run: {median: 2m, sigma: 2.2}}
- {name: gpus-64, weight: 2, gpus: 64, run: {median: 2m, sigma: 2.2}}
- {name: gpus-128, weight: 1.2, gpus: 128, run: {median: 1h30m, sigma: 1.5}}
- {name: gpus-256, weight: 0.8, gpus: 256, run: {median: 1h30m, sigma: 1.5}}
- {name: gpus-512, weight: 0.3, gpus: 512, run: {median: 1h30m, sigma: 1.5}}
- {name: gpus-1024, weight: 0.15, gpus: 1024, run: {median: 1h30m, sigma: 1.5}}
- {name: gpus-2048, weight: 0.05, gpus: 2048, run: {median: 1h30m, sigma: 1.5}}
