# Checks the new image and settings, and decommissions surplus nodes. If it fails, Helm changes no pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-prepare
  labels: {{- include "starling.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "starling.labels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "starling.pod" . | nindent 6 }}
      containers:
        - name: prepare
          {{- include "starling.container" . | nindent 10 }}
          args:
            - sh
            - -ec
            - |
              kvnode --config /etc/starling/kvnode.toml --print-config 2>&1 >/dev/null | { ! grep . >&2; }
              exec starling-shrink {{ .Release.Name }} {{ .Values.nodes }} {{ include "starling.domain" . }}
          env:
            {{- include "starling.login" . | nindent 12 }}
            {{- include "starling.settings" . | nindent 12 }}
          resources: {{ toJson .Values.jobResources }}
