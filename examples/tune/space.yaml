# For `tessera tune --space`: every combination of these values, on top of the baseline.
profiles:
- algorithm.required: [BestFit, LeastFreeCapacity, MostFreeCapacity]
  algorithm.unconstrained: [BestFit, LeastFreeCapacity]
