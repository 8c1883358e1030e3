{{- if and (include "starling.on" .Values.enabled) (.Values.serviceMonitor).enabled }}
{{- include "starling.names" . }}
{{- $secret := .Values.serviceMonitor.secret | default (print .Name "-monitor") }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Name }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "peers" .Values.serviceMonitor.labels nil) | nindent 2 }}
spec:
  selector:
    matchLabels: {{ include "starling.selector" (list . "peers") }}
  endpoints:
    {{- range $index := until .Count }}
    - port: https{{ if gt $.Count 1 }}-{{ add1 $index }}{{ end }}
      scheme: https
      {{- with $.Values.serviceMonitor.interval }}
      interval: {{ quote . }}
      {{- end }}
      authorization:
        credentials: {name: {{ quote $secret }}, key: token}
      tlsConfig:
        serverName: starling.cluster
        ca:
          secret: {name: {{ quote $secret }}, key: ca.pem}
      # The alerts expect this job, and a pod's name outlives its address.
      relabelings:
        - {action: replace, targetLabel: job, replacement: starling}
        - {action: replace, targetLabel: site, replacement: {{ print $.Release.Namespace "/" $.Name | quote }} }
        - action: replace
          targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name]
          {{- if $index }}
          replacement: "${1}.{{ add1 $index }}"
          {{- end }}
    {{- end }}
{{- end }}
