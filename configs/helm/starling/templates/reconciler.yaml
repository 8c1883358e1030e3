{{- if include "starling.on" .Values.enabled }}
{{- include "starling.names" . }}
{{- /* A new number replaces the pod, so that Helm does not take its earlier readiness for the result. */}}
{{- $numbers := dict "starling/nodes" (toString .Values.nodes) "starling/count" (toString .Count) }}
{{- $annotations := merge $numbers (.Values.jobAnnotations | default dict) }}
# Keeps the cluster's members equal to the nodes' pods, and is ready only while they are.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Name }}-reconciler
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "reconciler" nil nil) | nindent 2 }}
spec:
  replicas: 1
  # Tells the pod the name of that Service, which does not select it.
  serviceName: {{ .Name }}-peers
  # Lets an update replace the pod while it is unready.
  podManagementPolicy: Parallel
  {{- /* Releases without this field would drop it, which Argo CD reports as a difference. */}}
  {{- if include "starling.keepsUnreadyPods" . }}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}
  {{- end }}
  selector:
    matchLabels: {{ include "starling.selector" (list . "reconciler") }}
  template:
    metadata:
      {{- include "starling.metadata" (list . "reconciler" .Values.jobLabels $annotations) | nindent 6 }}
    spec:
      serviceAccountName: {{ quote .Account }}
      terminationGracePeriodSeconds: 5
      {{- include "starling.jobPod" . | nindent 6 }}
        {{- include "starling.accountVolume" . | nindent 8 }}
      containers:
        - name: reconciler
          {{- include "starling.container" . | nindent 10 }}
            {{- include "starling.accountMount" . | nindent 12 }}
          args: [starling-pod, reconcile]
          env: {{- include "starling.env" . | nindent 12 }}
          resources: {{ toJson .Values.jobResources }}
          readinessProbe:
            exec: {command: [starling-pod, reconciled]}
            periodSeconds: 5
            timeoutSeconds: 30
            failureThreshold: 1
{{- end }}
