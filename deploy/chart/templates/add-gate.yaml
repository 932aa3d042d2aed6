{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if and (eq .Values.mode "schedule") .Values.admissionPolicies.addGate }}
apiVersion: {{ include "tessera.mutatingPolicyApi" . }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-add-gate
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector:
      matchLabels: {tessera.dev/managed: "true"}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
  matchConditions:
  # The API server refuses a gate on a pod that names its node.
  - name: not-bound
    expression: object.spec.?nodeName.orValue("") == ""
  - name: not-of-a-daemonset
    expression: '!object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == "DaemonSet")'
  # Nobody would remove the gate from Tessera's own pods.
  - name: not-tessera
    expression: >-
      request.namespace != "{{ .Release.Namespace }}" ||
      object.spec.?serviceAccountName.orValue("") != "{{ .Release.Name }}"
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{
          schedulingGates: [Object.spec.schedulingGates{name: "tessera.dev/gang"}]}}
---
apiVersion: {{ include "tessera.mutatingPolicyApi" . }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-add-gate
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-add-gate
{{- end }}
