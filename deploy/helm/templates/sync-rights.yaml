{{- if (.Values.sync).enabled }}
{{- $kind := empty .Values.sync.namespace | ternary "ClusterRole" "Role" }}
{{- $role := include "muster.sync.roleMetadata" . }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "muster.sync.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{- $role | nindent 2 }}
rules:
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [""], resources: [services], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{- $role | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ (fromYaml $role).name }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "muster.name" . }}-sync, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
