{{- if .Values.backup.claim }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{- include "starling.labels" . | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- include "starling.pod" . | nindent 10 }}
            - name: backup
              persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}
          containers:
            - name: backup
              {{- include "starling.container" . | nindent 14 }}
                - {name: backup, mountPath: /backup}
              # Each cluster has its own directory, so an empty successor never rotates out the backups of a lost one.
              args:
                - sh
                - -ec
                - |
                  cluster=$(kvcli -f json ring | jq -r .cluster_id)
                  mkdir -p "/backup/${cluster:?no member answers}"
                  exec starling-backup "/backup/$cluster" {{ int .Values.backup.keep }} {{ int .Values.backup.increments }}
              env:
                {{- include "starling.login" . | nindent 16 }}
                - {name: STARLING_NODE, value: "{{ .Release.Name }}:4701"}
                {{- with .Values.backup.encryptTo }}
                - {name: STARLING_ENCRYPT_TO, value: {{ join " " . | quote }}}
                {{- end }}
              resources: {{ toJson .Values.jobResources }}
{{- end }}
