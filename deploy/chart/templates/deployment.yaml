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
      labels: {{- include "tessera.labels" . | nindent 8 }}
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
      priorityClassName: {{ quote .Values.priorityClassName }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "tessera.selector" . | nindent 18 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: tessera
        image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - serve
        - --in-cluster
        - --mode={{ .Values.mode }}
        - --config=/etc/tessera/config.yaml
        - --data-dir=/var/lib/tessera/data
        ports:
        - name: metrics
          containerPort: {{ .Values.config.server.metricsAddress | splitList ":" | last }}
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
      volumes:
      - name: config
        configMap:
          name: {{ .Release.Name }}
      # The API server holds every decision, so a replica may start with an empty folder.
      - {name: data, emptyDir: {}}
      - {name: tmp, emptyDir: {}}
