{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "tessera.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  - ports: [{port: metrics}]
    from: {{ .Values.networkPolicy.metricsFrom | default list | toJson }}
  {{- if .Values.page.enabled }}
  - ports: [{port: page}]
    from: {{ .Values.networkPolicy.pageFrom | default list | toJson }}
  {{- end }}
{{- end }}
