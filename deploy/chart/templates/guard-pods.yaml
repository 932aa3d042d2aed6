{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if and (eq .Values.mode "schedule") .Values.admissionPolicies.guardPods }}
{{- $scheduler := .Values.config.kubernetes.schedulerName | default "tessera" }}
# A pod that starts without Tessera uses no quota.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-guard-pods
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {tessera.dev/managed: "true"}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE, UPDATE]}
  matchConditions:
  - name: not-by-tessera
    expression: >-
      request.userInfo.username !=
      "system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}"
  - name: not-a-pod-of-tessera
    expression: >-
      request.namespace != "{{ .Release.Namespace }}" ||
      object.spec.?serviceAccountName.orValue("") != "{{ .Release.Name }}"
  variables:
  - name: isGated
    expression: object.spec.?schedulingGates.orValue([]).exists(g, g.name == "tessera.dev/gang")
  - name: wasGated
    expression: >-
      oldObject != null &&
      oldObject.spec.?schedulingGates.orValue([]).exists(g, g.name == "tessera.dev/gang")
  # The name of an extended resource has a slash.
  - name: usesDevices
    expression: >-
      object.spec.?resourceClaims.orValue([]).size() > 0 ||
      (object.spec.containers + object.spec.?initContainers.orValue([])).exists(c,
        dyn(c).?resources.?limits.orValue({}).exists(name, name.contains("/")) ||
        dyn(c).?resources.?requests.orValue({}).exists(name, name.contains("/")))
  - name: mustWait
    expression: >-
      oldObject == null && (variables.usesDevices ||
      !object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == "DaemonSet"))
  # Whoever may change the namespace could also remove its label.
  - name: isChangedByAdministrator
    expression: >-
      oldObject != null &&
      authorizer.group("").resource("namespaces").name(request.namespace).check("patch").allowed()
  validations:
  - expression: '!variables.mustWait || object.spec.?nodeName.orValue("") == ""'
    message: A pod in this namespace must not set spec.nodeName. Use a node selector.
    reason: Forbidden
  - expression: {{ printf "!variables.mustWait || variables.isGated || object.spec.schedulerName == %s" (toJson $scheduler) | toJson }}
    message: {{ printf "A pod in this namespace needs the scheduling gate tessera.dev/gang or schedulerName: %s. A pod of a DaemonSet is exempt if it requests no GPU or other device." $scheduler | toJson }}
    reason: Forbidden
  - expression: '!variables.wasGated || variables.isGated || variables.isChangedByAdministrator'
    message: Only Tessera may remove the scheduling gate tessera.dev/gang in this namespace.
    reason: Forbidden
  - expression: >-
      ["gang", "cluster-queue", "flavors", "flavor-tolerations", "slot", "term"].all(name,
        object.metadata.?annotations[?("tessera.dev/" + name)] == (oldObject == null
          ? optional.none() : oldObject.metadata.?annotations[?("tessera.dev/" + name)])) ||
      variables.isChangedByAdministrator
    message: >-
      Only Tessera may set or change the annotations gang, cluster-queue, flavors,
      flavor-tolerations, slot and term of tessera.dev on a pod in this namespace.
    reason: Forbidden
  # A new pod may have these, because `tessera group --pods` prints them. Its release rewrites them.
  - expression: >-
      oldObject == null || ["rank", "gang-path", "segment-index"].all(name,
        object.metadata.?annotations[?("tessera.dev/" + name)] ==
        oldObject.metadata.?annotations[?("tessera.dev/" + name)]) ||
      variables.isChangedByAdministrator
    message: >-
      Only Tessera may change the annotations rank, gang-path and segment-index of tessera.dev on a
      pod in this namespace.
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-guard-pods
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-guard-pods
  validationActions: [Deny]
{{- end }}
