apiVersion: tessera.dev/v1alpha1
kind: Configuration
admissionFairSharing:
  usageHalfLifeTime: 168h
profileRules:
- profile: backfill
