{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.page.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-page
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  selector: {{- include "tessera.selector" . | nindent 4 }}
    {{- if eq .Values.mode "schedule" }}
    tessera.dev/role: leader
    {{- end }}
  ports:
  - {name: https, port: 443, targetPort: page, appProtocol: https}
{{- if .Values.page.ingress.host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{- include "tessera.metadata" . | nindent 2 }}
  annotations: {{ .Values.page.ingress.annotations | default dict | toJson }}
spec:
  {{- with .Values.page.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
  - hosts: [{{ quote .Values.page.ingress.host }}]
    secretName: {{ quote .Values.page.tlsSecret }}
  rules:
  - host: {{ quote .Values.page.ingress.host }}
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service: {name: {{ .Release.Name }}-page, port: {name: https}}
{{- end }}
{{- end }}
