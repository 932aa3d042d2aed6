{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $kinds := .Files.Get "kinds.yaml" | fromYaml -}}
{{- $schedules := eq .Values.mode "schedule" -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "tessera.metadata" . | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
rules:
{{- range $group, $resources := $kinds.read }}
- apiGroups: [{{ quote $group }}]
  resources: {{ toJson $resources }}
  verbs: [get, list, watch]
{{- end }}
{{- if $schedules }}
{{- range $group, $resources := $kinds.suspend }}
- apiGroups: [{{ quote $group }}]
  resources: {{ toJson $resources }}
  verbs: [patch]
{{- end }}
- {apiGroups: [""], resources: [pods, pods/status], verbs: [patch]}
- {apiGroups: [""], resources: [pods/binding, pods/eviction], verbs: [create]}
{{- if has "true" (toStrings (list .Values.config.kubernetes.reclaimIgnoresBudgets .Values.config.kubernetes.forceDeleteStuckPods)) }}
- {apiGroups: [""], resources: [pods], verbs: [delete]}
{{- end }}
{{- if eq (toString (dig "provisioning" "enabled" false .Values.config.kubernetes)) "true" }}
- {apiGroups: [kueue.x-k8s.io], resources: [provisioningrequestconfigs], verbs: [get, list, watch]}
- {apiGroups: [autoscaling.x-k8s.io], resources: [provisioningrequests], verbs: [get, list, watch, create, delete]}
- {apiGroups: [""], resources: [podtemplates], verbs: [create, delete]}
{{- end }}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create]}
- {apiGroups: [kueue.x-k8s.io], resources: [workloads/status], verbs: [patch]}
- {apiGroups: [scheduling.k8s.io], resources: [podgroups/status], verbs: [patch]}
- {apiGroups: [tessera.dev], resources: [gangs], verbs: [create, update, delete]}
{{- end }}
{{- range .Values.rbac.extraRules }}
- {{ toJson . }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Name }}
subjects:
- kind: ServiceAccount
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
{{- if $schedules }}
{{- $lease := (include "tessera.config" . | fromYaml).kubernetes.leaderElection }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}
  namespace: {{ $lease.namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
rules:
# RBAC cannot restrict a create to one name.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ quote $lease.name }}]
  verbs: [get, update]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [{{ printf "%s-usage" $lease.name | quote }}]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}
  namespace: {{ $lease.namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ .Release.Name }}
subjects:
- kind: ServiceAccount
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
{{- end }}
