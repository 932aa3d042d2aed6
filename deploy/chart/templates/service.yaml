{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
apiVersion: v1
kind: Service
metadata: {{- include "tessera.metadata" . | nindent 2 }}
spec:
  # Headless, because each replica has metrics of its own.
  clusterIP: None
  selector: {{- include "tessera.selector" . | nindent 4 }}
  ports:
  - name: metrics
    port: {{ .Values.config.server.metricsAddress | splitList ":" | last }}
    targetPort: metrics
