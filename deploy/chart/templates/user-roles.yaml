{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if eq .Values.mode "schedule" }}
# Kubernetes adds these rules to its built-in roles view, edit and admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}-gang-viewer
  labels: {{- include "tessera.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- {apiGroups: [tessera.dev], resources: [gangs], verbs: [get, list, watch]}
{{- if .Values.admissionPolicies.protectStatus }}
---
# Editors may set spec.active. They get this right only while the status is protected.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}-gang-editor
  labels: {{- include "tessera.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- {apiGroups: [tessera.dev], resources: [gangs], verbs: [patch]}
{{- end }}
{{- end }}
