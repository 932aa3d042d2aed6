{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.monitoring.enabled }}
{{- $labels := merge (include "tessera.labels" . | fromYaml) (.Values.monitoring.labels | default dict) }}
{{- $own := printf "namespace=%q,service=%q" .Release.Namespace .Release.Name }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }}}
spec:
  selector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
  endpoints:
  - port: metrics
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }}}
spec:
  groups:
  {{- range (.Files.Get "monitoring/alerts.yaml" | replace "job=\"tessera\"" $own | fromYaml).groups }}
  {{- if or (eq $.Values.mode "schedule") (ne .name "tessera-scheduling") }}
  - {{ toJson . }}
  {{- end }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels: {{ merge (include "tessera.labels" . | fromYaml) (.Values.monitoring.dashboardLabels | default dict) | toJson }}
data:
  tessera.json: {{ .Files.Get "monitoring/dashboard.yaml" | fromYaml | toJson | toJson }}
{{- end }}
