# For `tessera tune --objective`: shorter waits for large gangs, at a small cost for the others.
minimise: {metric: waitSeconds, percentile: mean, where: {gpus: ">64"}}
subjectTo:
- {metric: gpuUseLoaded, min: baseline-1%}
- {metric: waitSeconds, percentile: 95, where: {gpus: "<=8"}, max: 10m}
