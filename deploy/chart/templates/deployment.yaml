{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "tessera.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "tessera.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations:
        # The files are read at the start, so a change must replace the pods.
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      # Service links would add TESSERA_* variables to the environment.
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      priorityClassName: {{ .Values.priorityClassName | default .Release.Name | quote }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not (.Values.affinity).podAntiAffinity }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "tessera.selector" . | nindent 18 }}
        {{- end }}
      {{- with .Values.spreadBy }}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: {{ quote . }}
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{- include "tessera.selector" $ | nindent 12 }}
      {{- end }}
      securityContext: {{ include "tessera.podSecurity" . }}
      containers:
      - name: tessera
        image: {{ include "tessera.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - serve
        - --in-cluster
        - --mode={{ .Values.mode }}
        - --config=/etc/tessera/config.yaml
        - --data-dir=/var/lib/tessera/data
        - --label-pod={{ .Release.Namespace }}/$(POD_NAME)
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        ports:
        - name: metrics
          containerPort: {{ .Values.config.server.metricsAddress | splitList ":" | last }}
        {{- if .Values.page.enabled }}
        - name: page
          containerPort: {{ (include "tessera.config" . | fromYaml).server.address | splitList ":" | last }}
        {{- end }}
        # Allows ten minutes. It asks /livez, because a restart does not help while the API server
        # is down.
        startupProbe:
          httpGet: {path: /livez, port: metrics}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 300
        livenessProbe:
          httpGet: {path: /livez, port: metrics}
          timeoutSeconds: 5
        readinessProbe:
          httpGet: {path: /readyz, port: metrics}
          periodSeconds: 5
          timeoutSeconds: 5
        resources: {{ toJson .Values.resources }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: config, mountPath: /etc/tessera, readOnly: true}
        - {name: data, mountPath: /var/lib/tessera}
        - {name: tmp, mountPath: /tmp}
        {{- if .Values.page.enabled }}
        - {name: tls, mountPath: /etc/tessera-tls, readOnly: true}
        - {name: tokens, mountPath: /etc/tessera-tokens, readOnly: true}
        {{- end }}
      volumes:
      - name: config
        configMap:
          name: {{ .Release.Name }}
      # The API server holds every decision, so a replica may start with an empty folder.
      - name: data
        emptyDir: {sizeLimit: {{ .Values.dataVolume.sizeLimit | toJson }}}
      - {name: tmp, emptyDir: {}}
      {{- if .Values.page.enabled }}
      - name: tls
        secret:
          secretName: {{ required "page.enabled needs page.tlsSecret" .Values.page.tlsSecret | quote }}
          defaultMode: 288  # 0440
      - name: tokens
        secret:
          secretName: {{ required "page.enabled needs page.tokensSecret" .Values.page.tokensSecret | quote }}
          defaultMode: 288
      {{- end }}
