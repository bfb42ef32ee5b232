{{- /* For machines. DNS has a Service of its own, as in services.yaml, and since some balancers cannot mix protocols. */}}
{{- if and (include "muster.hasNodes" .) (.Values.external).enabled }}
{{- $external := .Values.external }}
{{- if not (or (eq ($external.type | default "") "NodePort") $external.sourceRanges) }}
{{- fail "Most clouds would open the load balancer to the internet. Set external.sourceRanges to the networks of your machines, such as {10.0.0.0/8}, or to {0.0.0.0/0} to admit all who can reach it." }}
{{- end }}
{{- $ports := dict "external" list "external-dns" list }}
{{- $nodePorts := $external.nodePorts | default dict | deepCopy }}
{{- range include "muster.ports" . | fromYamlArray }}
{{- $port := . }}
{{- if and (eq .name "grpc-nacos") (eq ($external.type | default "") "NodePort") }}
{{- $nacos := get $nodePorts "nacos" | int }}
{{- $grpc := add $nacos 1000 }}
{{- if not $nacos }}
{{- fail "Nacos's clients add 1000 to their port for gRPC, so random node ports do not work. Set external.nodePorts.nacos, such as 30848, with room for 1000 more in the range of node ports." }}
{{- else if ne (get $nodePorts "grpc-nacos" | default $grpc | int64) $grpc }}
{{- fail (printf "external.nodePorts.grpc-nacos must be %d, since Nacos's clients add 1000 to their port. You can leave it out." $grpc) }}
{{- end }}
{{- $_ := set $nodePorts "grpc-nacos" $grpc }}
{{- end }}
{{- with get $nodePorts (trimSuffix "-tcp" .name) }}
{{- $_ := set $port "nodePort" . }}
{{- end }}
{{- $suffix := hasPrefix "dns" .name | ternary "external-dns" "external" }}
{{- $_ := set $ports $suffix (append (get $ports $suffix) $port) }}
{{- end }}
{{- range $suffix, $list := $ports }}
{{- if $list }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "muster.name" $ | trunc (sub 62 (len $suffix) | int) | trimSuffix "-" }}-{{ $suffix }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "muster.labels" $ | nindent 4 }}
  {{- with $external.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $external.type | default "LoadBalancer" }}
  externalTrafficPolicy: {{ $external.trafficPolicy | default "Local" }}
  {{- if ne ($external.type | default "") "NodePort" }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- with $external.loadBalancerClass }}
  loadBalancerClass: {{ quote . }}
  {{- end }}
  {{- else if $external.sourceRanges }}
  {{- fail "external.sourceRanges needs the type LoadBalancer. Protect node ports with a firewall." }}
  {{- end }}
  selector: {{- include "muster.selector" $ | nindent 4 }}
  ports: {{- toYaml $list | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
