# Backfill that favors large gangs more than the built-in profile does. Their p95 wait is shorter, and their longest wait is longer.
apiVersion: tessera.dev/v1alpha1
kind: Configuration
profiles:
- name: large-first
  extends: backfill
  backfill: {limitWeight: 1, workWeight: 100, headStart: 192h}
