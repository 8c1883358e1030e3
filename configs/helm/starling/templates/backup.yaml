{{- if and (include "starling.on" .Values.enabled) .Values.backup.claim }}
{{- include "starling.names" . }}
{{- /*
Kustomize changes no variable, but it renames the default account along with the Service. Under any other account, the
job finds the Service by its labels. The job's own name is no guide, because a restore's job can have any name.
*/}}
{{- $byLabels := not (and (eq .Account .Name) (include "starling.on" (.Values.serviceAccount).create)) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Name }}-backup
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "backup" nil nil) | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      {{- include "starling.metadata" (list . "backup" .Values.jobLabels .Values.jobAnnotations) | nindent 6 }}
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ .Values.backup.deadlineSeconds | default 82800 | int }}
      template:
        metadata:
          {{- include "starling.metadata" (list . "backup" .Values.jobLabels .Values.jobAnnotations) | nindent 10 }}
        spec:
          restartPolicy: Never
          serviceAccountName: {{ quote .Account }}
          {{- include "starling.jobPod" . | nindent 10 }}
            - name: backup
              persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}
            {{- if $byLabels }}
            {{- include "starling.accountVolume" . | nindent 12 }}
            {{- end }}
          containers:
            - name: backup
              {{- include "starling.container" . | nindent 14 }}
                - {name: backup, mountPath: /backup}
              {{- if $byLabels }}
                {{- include "starling.accountMount" . | nindent 16 }}
              {{- $labels := list }}
              {{- range $label, $value := include "starling.selector" (list . "client") | fromJson }}
                {{- $labels = append $labels (print $label "=" $value) }}
              {{- end }}
              # The lookup is not among the arguments, because a restore replaces them.
              command: [tini, -g, --, starling-pod, client, {{ join "," $labels | quote }}]
              {{- end }}
              # Each cluster has its own directory, so an empty successor never rotates out the backups of a lost one.
              args:
                - sh
                - -ec
                - |
                  cluster=$(kvcli -f json ring | jq -r .cluster_id)
                  mkdir -p "/backup/${cluster:?no member answers}"
                  exec starling-backup "/backup/$cluster" {{ int .Values.backup.keep }} {{ int .Values.backup.increments }}
              env:
                {{- include "starling.env" . | nindent 16 }}
                {{- if not $byLabels }}
                - {name: STARLING_SERVICE, valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}}
                - {name: STARLING_NODE, value: "$(STARLING_SERVICE):4701"}
                {{- end }}
                - {name: TMPDIR, value: /backup}
                {{- with .Values.backup.encryptTo }}
                - {name: STARLING_ENCRYPT_TO, value: {{ join " " . | quote }}}
                {{- end }}
              resources: {{ toJson .Values.jobResources }}
{{- end }}
