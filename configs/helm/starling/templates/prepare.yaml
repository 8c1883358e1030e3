{{- if and (include "starling.on" .Values.enabled) (include "starling.on" (.Values.check).enabled) }}
{{- include "starling.names" . }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback"
      "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- if .Release.IsInstall }}
{{- /* Kustomize omits such objects. The check could not see its changes, and they could not be applied to a job. */}}
{{- $_ := set $hook "config.kubernetes.io/local-config" "true" }}
{{- end }}
{{- $early := merge (dict "helm.sh/hook-weight" "-1") $hook }}
{{- $annotations := merge (dict) $hook (.Values.jobAnnotations | default dict) }}
{{- $job := include "starling.prepare" . }}
# The check has its own account, because it can run before the release's other objects exist.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Name }}-prepare
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "prepare" nil $early) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Name }}-prepare
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "prepare" nil $early) | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Name }}-prepare
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "prepare" nil $early) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Name }}-prepare}
subjects:
  - {kind: ServiceAccount, name: {{ .Name }}-prepare}
---
# Checks an upgrade, and changes nothing. If it fails, Helm changes no pod.
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* `helm template` renders an installation, and `kubectl apply` cannot change an existing job. */}}
  name: {{ .Name }}-prepare{{ if .Release.IsInstall }}-{{ sha256sum $job | trunc 8 }}{{ end }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "prepare" .Values.jobLabels $annotations) | nindent 2 }}
spec: {{- $job | nindent 2 }}
{{- end }}

{{- define "starling.prepare" -}}
backoffLimit: 0
activeDeadlineSeconds: {{ (.Values.check).deadlineSeconds | default 240 | int }}
ttlSecondsAfterFinished: 86400
template:
  metadata:
    {{- include "starling.metadata" (list . "prepare" .Values.jobLabels .Values.jobAnnotations) | nindent 4 }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ .Name }}-prepare
    {{- include "starling.jobPod" . | nindent 4 }}
      {{- include "starling.nodeVolumes" . | nindent 6 }}
    containers:
      - name: prepare
        {{- include "starling.container" . | nindent 8 }}
          {{- include "starling.nodeMounts" . | nindent 10 }}
        args:
          - sh
          - -ec
          - |
            command -v starling-prepare >/dev/null || { echo "the image is too old: set image.tag" >&2; exit 1; }
            exec starling-prepare {{ .Values.nodes }} {{ include "starling.template" . }} \
              {{ urlquery "app.kubernetes.io/instance=" .Release.Name ",app.kubernetes.io/name in (starling," .App ")"
                   ",app.kubernetes.io/component notin (reconciler,prepare,backup)" }}
        env:
          {{- include "starling.env" . | nindent 10 }}
          {{- include "starling.settings" . | nindent 10 }}
        resources: {{ toJson .Values.jobResources }}
{{- end }}
