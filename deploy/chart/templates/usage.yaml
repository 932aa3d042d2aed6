{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if eq .Values.mode "schedule" }}
{{- $lease := (include "tessera.config" . | fromYaml).kubernetes.leaderElection }}
# The leader keeps the past use of the queues here. Since this has no data, an upgrade leaves it alone.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $lease.name }}-usage
  namespace: {{ $lease.namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
{{- end }}
