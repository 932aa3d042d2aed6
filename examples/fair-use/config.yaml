apiVersion: tessera.dev/v1alpha1
kind: Configuration
admissionFairSharing:
  usageHalfLifeTime: 7d
profileRules:
- profile: general
