{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if and (eq .Values.mode "schedule") .Values.admissionPolicies.protectStatus }}
# A new leader books what the Gangs record, so a forged status would take nodes and quota.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-gang-status
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [tessera.dev]
      apiVersions: ["*"]
      resources: [gangs]
      operations: [CREATE, UPDATE]
  matchConditions:
  - name: not-tessera
    expression: >-
      request.userInfo.username !=
      "system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}"
  validations:
  - expression: >-
      oldObject != null && has(oldObject.status)
      ? has(object.status) && object.status == oldObject.status
      : !has(object.status)
    message: Only Tessera may write the status of a Gang. To stop a gang, set spec.active to false.
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-gang-status
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-gang-status
  validationActions: [Deny]
{{- end }}
