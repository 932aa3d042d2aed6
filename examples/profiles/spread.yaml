# A profile that spreads gangs over the racks, to compare with `default`.
apiVersion: tessera.dev/v1alpha1
kind: Configuration
profiles:
- name: spread
  algorithm: {required: MostFreeCapacity}
