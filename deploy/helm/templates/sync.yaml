{{- /* After `helm upgrade --reuse-values` from an older chart, `sync` has only the keys that were given. */}}
{{- if (.Values.sync).enabled }}
{{- $sync := .Values.sync }}
{{- $name := include "muster.name" . }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "muster.sync.metadata" . | nindent 2 }}
spec:
  replicas: 2  # both keep the same copies, so either may fail
  selector:
    matchLabels: {{- include "muster.sync.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "muster.sync.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with $sync.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}-sync
      enableServiceLinks: false
      securityContext: {{- toYaml (.Values.podSecurityContext | default dict) | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "muster.sync.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: muster-sync
          image: {{ print .Values.image.repository ":" (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-sync]
          args:
            - import
            - kubernetes:///{{ $sync.namespace }}
            - --link={{ $sync.link | default "kubernetes" }}
            - --listen={{ .Values.ipv6 | ternary "[::]" "0.0.0.0" }}:8762
            {{- range $sync.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: MUSTER_NODES
              value: {{ include "muster.scheme" . }}://{{ $name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:8761
            - {name: MUSTER_TOKEN_FILE, value: /etc/muster/credentials/sync.token}
            {{- if .Values.tls.enabled }}
            - {name: MUSTER_CA_FILE, value: /etc/muster/tls/ca.crt}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 8762}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 2
          resources: {{- toYaml ($sync.resources | default dict) | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: credentials, mountPath: /etc/muster/credentials, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/muster/tls, readOnly: true}
            {{- end }}
      # It gets neither the cluster's secret nor the key of the nodes.
      volumes:
        - name: credentials
          secret:
            secretName: {{ .Values.credentialsSecret | quote }}
            items: [{key: sync.token, path: sync.token}]
            defaultMode: 288  # 0440
        {{- if .Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ .Values.tls.secret | quote }}
            items: [{key: ca.crt, path: ca.crt}]
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "muster.sync.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "muster.sync.selector" . | nindent 6 }}
{{- end }}
