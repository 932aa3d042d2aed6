# The built-in mix `sweep`: a flood of equal gangs, each of 8 pods with one GPU in one rack.
classes:
- {name: trial, weight: 1, gpus: 8, pods: 8, run: {mean: 5m}}
