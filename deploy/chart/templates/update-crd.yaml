{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- /* Helm installs crds/ once, and never updates or deletes it. The permission to update the
definition exists only while this hook runs. Without replicas, nothing needs the new definition. */ -}}
{{- if and .Release.IsUpgrade .Values.replicas (eq .Values.mode "schedule") .Values.crd.update }}
{{- $name := printf "%s-crd" .Release.Name }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}, namespace: {{ .Release.Namespace }}, annotations: {{ toJson $hook }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $name }}, annotations: {{ toJson $hook }}}
rules:
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [gangs.tessera.dev]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $name }}, annotations: {{ toJson $hook }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "1") $hook | toJson }}
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {{ .Values.podLabels | default dict | toJson }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity: {{ pick (.Values.affinity | default dict) "nodeAffinity" | toJson }}
      securityContext: {{ include "tessera.podSecurity" . }}
      containers:
      - name: update-crd
        image: {{ include "tessera.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args: [update-crd]
        resources: {{ .Values.crd.resources | toJson }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
{{- end }}
