# Not a hook: with --wait, Helm runs hooks after the pods are ready, and they wait for this job.
apiVersion: batch/v1
kind: Job
metadata:
  # A job cannot be changed, so each revision gets its own.
  name: {{ .Release.Name }}-assemble-{{ list .Release.Revision .Chart.Version .Values | toJson | sha256sum | trunc 8 }}
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  template:
    metadata:
      labels: {{- include "starling.labels" . | nindent 8 }}
    spec:
      restartPolicy: OnFailure
      {{- include "starling.pod" . | nindent 6 }}
      containers:
        - name: assemble
          {{- include "starling.container" . | nindent 10 }}
          args:
            - starling-assemble
            {{- range until (int .Values.nodes) }}
            - {{ $.Release.Name }}-{{ . }}.{{ include "starling.domain" $ }}
            {{- end }}
          env: {{- include "starling.login" . | nindent 12 }}
          resources: {{ toJson .Values.jobResources }}
