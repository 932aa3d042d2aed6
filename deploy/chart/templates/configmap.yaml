{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tessera.metadata" . | nindent 2 }}
data:
  config.yaml: | {{- include "tessera.config" . | nindent 4 }}
  {{- range $name, $text := .Values.queueFiles }}
  queue-{{ $name }}: {{ $text | toJson }}
  {{- end }}
