{{- if include "starling.on" .Values.enabled }}
{{- include "starling.names" . }}
{{- $hash := dict "starling/template" (include "starling.template" .) }}
{{- $annotations := merge $hash (.Values.podAnnotations | default dict) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Name }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "node" nil nil) | nindent 2 }}
spec:
  replicas: {{ .Values.nodes }}
  serviceName: {{ .Name }}-peers
  # No pod is ready before a majority runs. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "starling.selector" (list . "node") }}
  template:
    metadata:
      {{- include "starling.metadata" (list . "node" .Values.podLabels $annotations) | nindent 6 }}
    spec: {{- include "starling.node" . | nindent 6 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Name }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "node" nil nil) | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ include "starling.selector" (list . "node") }}
{{- end }}
