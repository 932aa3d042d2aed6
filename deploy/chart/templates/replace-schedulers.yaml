{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if and (eq .Values.mode "schedule") .Values.admissionPolicies.replaceSchedulers }}
apiVersion: {{ include "tessera.mutatingPolicyApi" . }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-replace-schedulers
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
  matchConditions:
  # The API server refuses a gate on a pod that names its node.
  - name: not-bound
    expression: object.spec.?nodeName.orValue("") == ""
  - name: of-a-replaced-scheduler
    expression: {{ printf "object.spec.?schedulerName.orValue('') in %s" (toJson .Values.admissionPolicies.replaceSchedulers) | toJson }}
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{
          schedulerName: "default-scheduler",
          schedulingGates: [Object.spec.schedulingGates{name: "tessera.dev/gang"}]}}
---
apiVersion: {{ include "tessera.mutatingPolicyApi" . }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-replace-schedulers
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-replace-schedulers
{{- end }}
