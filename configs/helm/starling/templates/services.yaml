{{- if include "starling.on" .Values.enabled }}
{{- include "starling.names" . }}
{{- $service := .Values.service | default dict }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Name }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "client" $service.labels $service.annotations) | nindent 2 }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{ include "starling.selector" (list . "node") }}
  ports:
    - {name: client, port: 4701}
    - {name: https, port: 4703}
    {{- if .Values.redis }}
    - {name: redis, port: 6379}
    {{- end }}
---
# The UID of this Service identifies the installation. Its annotation tells old and new pods the wanted node.count.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Name }}-peers
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "peers" nil (dict "starling/count" (toString .Count))) | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must find each other before they can be ready.
  publishNotReadyAddresses: true
  selector: {{ include "starling.selector" (list . "node") }}
  ports:
    - {name: peer, port: 4702}
    - {name: https, port: 4703}
    {{- if gt .Count 1 }}
    {{- range until .Count }}
    - {name: https-{{ add1 . }}, port: {{ mul . 10 | add 4705 }}}
    {{- end }}
    {{- end }}
{{- end }}
