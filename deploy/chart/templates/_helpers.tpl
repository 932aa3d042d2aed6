{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{- define "tessera.selector" -}}
app.kubernetes.io/name: tessera
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "tessera.labels" -}}
{{ include "tessera.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* The metadata of a namespaced object. */}}
{{- define "tessera.metadata" -}}
name: {{ .Release.Name }}
namespace: {{ .Release.Namespace }}
labels: {{- include "tessera.labels" . | nindent 2 }}
{{- end }}

{{- /* The configuration file: the user's values over what the chart derives. */}}
{{- define "tessera.config" -}}
{{- if not (has .Values.mode (list "schedule" "observe")) }}
{{- fail "mode must be schedule or observe" }}
{{- end }}
{{- if .Values.config.kubernetes.mode }}
{{- fail "set mode instead of config.kubernetes.mode, because the permissions depend on it" }}
{{- end }}
{{- $files := list }}
{{- range $name, $_ := .Values.queueFiles }}
{{- $files = append $files (printf "/etc/tessera/queue-%s" $name) }}
{{- end }}
{{- $lease := dict "namespace" .Release.Namespace "name" .Release.Name }}
{{- $derived := dict "apiVersion" "tessera.dev/v1alpha1" "kind" "Configuration" }}
{{- $_ := set $derived "kubernetes" (dict "leaderElection" $lease "queueFiles" $files) }}
{{- if and .Values.podsReadyTimeout (not .Values.config.waitForPodsReady) (eq .Values.mode "schedule") }}
{{- $_ := set $derived "waitForPodsReady" (dict "timeout" .Values.podsReadyTimeout) }}
{{- $_ := set $derived.kubernetes "podsReadyScope" "BatchJobs" }}
{{- end }}
{{- if .Values.page.enabled }}
{{- $tls := dict "certFile" "/etc/tessera-tls/tls.crt" "keyFile" "/etc/tessera-tls/tls.key" }}
{{- $auth := dict "tokensFile" "/etc/tessera-tokens/tokens" }}
{{- $_ := set $derived "server" (dict "address" "[::]:7272" "tls" $tls "auth" $auth) }}
{{- end }}
{{- mergeOverwrite $derived (deepCopy .Values.config) | toYaml }}
{{- end }}

{{- define "tessera.mutatingPolicyApi" -}}
{{- $api := "admissionregistration.k8s.io/v1" -}}
{{- $served := .Capabilities.APIVersions.Has (print $api "/MutatingAdmissionPolicy") -}}
{{ $api }}{{ if not (or $served (semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version)) }}beta1{{ end }}
{{- end }}

{{- define "tessera.image" -}}
"{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
{{- end }}

{{- define "tessera.podSecurity" -}}
{{- $fixed := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- mergeOverwrite $fixed (deepCopy (.Values.podSecurityContext | default dict)) | toJson }}
{{- end }}
