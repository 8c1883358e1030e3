{{/*
`helm upgrade --reuse-values` hides this chart's values.yaml. Every value that 0.5.0 lacks may therefore be absent, and
has its default in the templates as well.
*/}}

{{/* Tests a switch that is on by default. */}}
{{- define "starling.on" -}}
{{ if ne (toString .) "false" }}true{{ end }}
{{- end }}

{{/*
Tests for the releases of Kubernetes that count an unready pod against maxUnavailable even if it is the one to replace:
https://github.com/kubernetes/kubernetes/issues/137409
*/}}
{{- define "starling.keepsUnreadyPods" -}}
{{ if semverCompare ">=1.35.0-0 <1.35.4-0" .Capabilities.KubeVersion.Version }}true{{ end }}
{{- end }}

{{/*
The name of the StatefulSet, with which all other names begin. A subchart leaves the release's name to its parent,
unless it already has nodes or volumes of that name, as 0.5.0 created them.
*/}}
{{- define "starling.name" -}}
{{- $name := .Release.Name }}
{{- if .Values.fullnameOverride }}
  {{- $name = .Values.fullnameOverride }}
{{- else if .Values.nameOverride }}
  {{- $name = print $name "-" .Values.nameOverride }}
{{- else if contains "/charts/" .Template.BasePath }}
  {{- $own := print $name "-" (kebabcase .Chart.Name) }}
  {{- $found := lookup "apps/v1" "StatefulSet" .Release.Namespace $name
        | default (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print "data-" $name "-0")) }}
  {{- if or (ne (dig "metadata" "labels" "app.kubernetes.io/name" "" $found) "starling")
        (lookup "v1" "Service" .Release.Namespace (print $own "-peers")) }}
    {{- $name = $own }}
  {{- end }}
{{- end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" $name) }}
  {{- fail (print $name " becomes part of host names: use up to 40 letters, digits and hyphens, a letter first, "
        "as the release's name or as fullnameOverride") }}
{{- end }}
{{- $name }}
{{- end }}

{{/*
Adds Name, App, Account and Count to the context, so that a file repeats no lookup.
App tells two aliases of the chart apart.
*/}}
{{- define "starling.names" -}}
{{- $name := include "starling.name" . }}
{{- $_ := set . "Name" $name }}
{{- $_ = set . "App" (eq $name .Release.Name | ternary "starling" .Chart.Name) }}
{{- $_ = set . "Count" (include "starling.count" . | int) }}
{{- $_ = set . "Account" ((.Values.serviceAccount).name | default $name) }}
{{- end }}

{{/* Selects the pods of a component. Takes the list of the context and the component. */}}
{{- define "starling.selector" -}}
{{ toJson (dict "app.kubernetes.io/name" (first .).App "app.kubernetes.io/instance" (first .).Release.Name
     "app.kubernetes.io/component" (index . 1)) }}
{{- end }}

{{/* Labels and annotations. Takes the list of the context, the component, further labels and further annotations. */}}
{{- define "starling.metadata" -}}
{{- $values := (first .).Values -}}
{{- $own := include "starling.selector" . | fromJson -}}
labels: {{ merge $own (index . 2 | default dict) ($values.commonLabels | default dict) | toJson }}
{{- with merge (dict) (index . 3 | default dict) ($values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The pods other than nodes take only the rules about machines from the value affinity. */}}
{{- define "starling.jobPod" -}}
{{- with (.Values.affinity).nodeAffinity -}}
affinity: {nodeAffinity: {{ toJson . }}}
{{ end -}}
{{ include "starling.pod" . }}
{{- end }}

{{/*
The fields of every pod. Ends with its volumes, so that the caller can add more.
There is no /tmp, because an emptyDir volume makes `kubectl drain` refuse.
*/}}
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
{{- end }}

{{/* The fields of every container. Ends with its mounts, likewise. */}}
{{- define "starling.container" -}}
{{- $repository := required "set image.repository to where you pushed the image" .Values.image.repository -}}
image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
  {{- with .Values.image.digest }}@{{ . }}{{ end }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: key, mountPath: /etc/starling/key, readOnly: true}
{{- end }}

{{- define "starling.gracePeriod" -}}
{{ add (.Values.handoverSeconds | default 3600) .Values.stopWaitSeconds 60 }}
{{- end }}

{{/* A token is renewed when a fifth of its lifetime is left. That fifth covers a pod's termination. */}}
{{- define "starling.accountVolume" -}}
- name: account
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: {{ include "starling.gracePeriod" . | mul 5 | max 3600 }}}
      - configMap: {name: kube-root-ca.crt}
{{- end }}

{{- define "starling.accountMount" -}}
- {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}

{{/* The volumes of a node other than its data. The check before an upgrade has them too. */}}
{{- define "starling.nodeVolumes" -}}
{{ include "starling.accountVolume" . }}
{{- with (.Values.tls).secret }}
- {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
{{- end }}
{{- with (.Values.tls).clientCaSecret }}
- {name: client-ca, secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "starling.nodeMounts" -}}
{{ include "starling.accountMount" . }}
{{- if (.Values.tls).secret }}
- {name: tls, mountPath: /etc/starling/tls, readOnly: true}
{{- end }}
{{- if (.Values.tls).clientCaSecret }}
- {name: client-ca, mountPath: /etc/starling/client-ca, readOnly: true}
{{- end }}
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* The variables of every container. The domain resolves to all nodes, and each has a name below it. */}}
{{- define "starling.env" -}}
- {name: STARLING_CLUSTER_KEY, value: /etc/starling/key/cluster.key}
- {name: STARLING_STATEFULSET, value: {{ quote .Name }}}
- {name: STARLING_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: STARLING_DOMAIN, value: "{{ .Name }}-peers.$(STARLING_NAMESPACE).svc.{{ .Values.clusterDomain }}"}
{{- end }}

{{/* A node's settings as variables. They do not depend on the number of nodes, so scaling restarts no pod. */}}
{{- define "starling.settings" -}}
{{- $service := print .Name ".$(STARLING_NAMESPACE)" -}}
{{- $hosts := list .Name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) -}}
{{- $fixed := list "node.name" "node.data_dir" "announce.peer" "cluster.seeds" "cluster.init" "cluster.join"
      "cluster.installation" "security.cluster_key" "listen.client" "listen.peer" "listen.http" "listen.redis" -}}
- name: KVNODE_NODE_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- {name: KVNODE_ANNOUNCE_PEER, value: "$(KVNODE_NODE_NAME).$(STARLING_DOMAIN):4702"}
- {name: KVNODE_CLUSTER_SEEDS, value: "$(STARLING_DOMAIN):4702"}
- {name: KVNODE_SECURITY_CLUSTER_KEY, value: /etc/starling/key/cluster.key}
{{- if .Values.redis }}
- {name: KVNODE_LISTEN_REDIS, value: "0.0.0.0:6379"}
{{- end }}
{{- if (.Values.tls).secret }}
{{- $fixed = concat $fixed (list "security.certificate" "security.private_key") }}
- {name: KVNODE_SECURITY_CERTIFICATE, value: /etc/starling/tls/tls.crt}
- {name: KVNODE_SECURITY_PRIVATE_KEY, value: /etc/starling/tls/tls.key}
{{- end }}
{{- if (.Values.tls).clientCaSecret }}
{{- $fixed = append $fixed "security.client_ca" }}
- {name: KVNODE_SECURITY_CLIENT_CA, value: /etc/starling/client-ca/ca.crt}
{{- end }}
{{- range $section, $keys := .Values.settings }}
{{- range $key, $value := $keys }}
{{- $name := print $section "." $key }}
{{- /* Helm reads numbers as floats, and would print 2000000 as 2e+06. */}}
{{- $text := kindIs "float64" $value | ternary (toJson $value) (join "," $value) }}
{{- if or (has $name $fixed) (and $.Values.zones.enabled (eq $name "node.zone")) }}
{{- fail (print "settings." $name " is set by the chart: remove it") }}
{{- else if eq $name "node.count" }}
- {name: KVNODE_NODE_COUNT, value: "{{ $.Count }}"}
{{- else if eq $name "http.allowed_hosts" }}
{{- $hosts = append $hosts $text }}
{{- else }}
- {name: KVNODE_{{ upper $section }}_{{ upper $key }}, value: {{ quote $text }}}
{{- end }}
{{- end }}
{{- end }}
- {name: KVNODE_HTTP_ALLOWED_HOSTS, value: {{ compact $hosts | join "," | quote }}}
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}
