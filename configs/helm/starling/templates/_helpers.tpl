{{/* The headless service's name. It resolves to all pods, and each pod has a name below it. */}}
{{- define "starling.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "starling.labels" -}}
app.kubernetes.io/name: starling
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the nodes, but not the jobs' pods. */}}
{{- define "starling.selector" -}}
{{ include "starling.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* The fields of every pod. Ends with its volumes, so that the caller can add more. */}}
{{- define "starling.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
volumes:
  - name: key
    secret:
      secretName: {{ .Values.keySecret | default (print .Release.Name "-key") | quote }}
      defaultMode: 0440
  - {name: tmp, emptyDir: {}}
{{- end }}

{{/* The fields of every container. Ends with its mounts, likewise. */}}
{{- define "starling.container" -}}
{{- $repository := required "set image.repository to where you pushed the image" .Values.image.repository -}}
image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: key, mountPath: /etc/starling/key, readOnly: true}
  - {name: tmp, mountPath: /tmp}
{{- end }}

{{- define "starling.login" -}}
- {name: STARLING_CLUSTER_KEY, value: /etc/starling/key/cluster.key}
{{- end }}

{{/* A node's settings as variables. They do not depend on the number of nodes, so scaling restarts no pod. */}}
{{- define "starling.settings" -}}
{{- $domain := include "starling.domain" . -}}
{{- $service := print .Release.Name "." .Release.Namespace -}}
{{- $hosts := list .Release.Name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) -}}
{{- $fixed := list "node.name" "node.data_dir" "announce.peer" "cluster.seeds" "cluster.init" "cluster.join"
      "security.cluster_key" "listen.client" "listen.peer" "listen.http" "listen.redis" -}}
- name: KVNODE_NODE_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- {name: KVNODE_ANNOUNCE_PEER, value: "$(KVNODE_NODE_NAME).{{ $domain }}:4702"}
- {name: KVNODE_CLUSTER_SEEDS, value: "{{ $domain }}:4702"}
- {name: KVNODE_SECURITY_CLUSTER_KEY, value: /etc/starling/key/cluster.key}
{{- if .Values.redis }}
- {name: KVNODE_LISTEN_REDIS, value: "0.0.0.0:6379"}
{{- end }}
{{- range $section, $keys := .Values.settings }}
{{- range $key, $value := $keys }}
{{- $name := print $section "." $key }}
{{- /* Helm reads numbers as floats, and would print 2000000 as 2e+06. */}}
{{- $text := kindIs "float64" $value | ternary (toJson $value) (join "," $value) }}
{{- if or (has $name $fixed) (and $.Values.zones.enabled (eq $name "node.zone")) }}
{{- fail (print "settings." $name " is set by the chart: remove it") }}
{{- else if eq $name "http.allowed_hosts" }}
{{- $hosts = append $hosts $text }}
{{- else }}
- {name: KVNODE_{{ upper $section }}_{{ upper $key }}, value: {{ quote $text }}}
{{- end }}
{{- end }}
{{- end }}
- {name: KVNODE_HTTP_ALLOWED_HOSTS, value: {{ compact $hosts | join "," | quote }}}
{{- end }}
