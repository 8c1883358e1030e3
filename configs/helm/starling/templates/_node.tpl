{{/* The specification of a node's pod. */}}
{{- define "starling.node" -}}
serviceAccountName: {{ quote .Account }}
terminationGracePeriodSeconds: {{ include "starling.gracePeriod" . }}
{{- $selector := dict "matchLabels" (include "starling.selector" (list . "node") | fromJson) }}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- if .Values.onePodPerMachine }}
  {{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
  {{- $anti := $affinity.podAntiAffinity | default dict }}
  {{- $rule := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
  {{- $_ := set $affinity "podAntiAffinity" (set $anti $required (append (get $anti $required | default list) $rule)) }}
{{- end }}
{{- with $affinity }}
affinity: {{ toJson . }}
{{- end }}
{{- if .Values.zones.enabled }}
topologySpreadConstraints:
  - topologyKey: {{ quote .Values.zones.label }}
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    labelSelector: {{ toJson $selector }}
{{- end }}
{{ include "starling.pod" . }}
  {{- include "starling.nodeVolumes" . | nindent 2 }}
initContainers:
  - name: init
    {{- include "starling.container" . | nindent 4 }}
      {{- include "starling.accountMount" . | nindent 6 }}
      - {name: data, mountPath: /var/lib/starling}
    args: [starling-pod, init{{ if .Values.zones.enabled }}, {{ quote .Values.zones.label }}{{ end }}]
    env:
      {{- include "starling.env" . | nindent 6 }}
      - {name: STARLING_MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    resources: {{ toJson .Values.jobResources }}
containers:
  - name: node
    {{- include "starling.container" . | nindent 4 }}
      - {name: data, mountPath: /var/lib/starling}
      {{- include "starling.nodeMounts" . | nindent 6 }}
    args: [starling-pod, run]
    env:
      {{- include "starling.env" . | nindent 6 }}
      - {name: STARLING_MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      - {name: STARLING_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      {{- include "starling.settings" . | nindent 6 }}
    ports:
      - {name: client, containerPort: 4701}
      - {name: peer, containerPort: 4702}
      - {name: gossip, containerPort: 4702, protocol: UDP}
      - {name: https, containerPort: 4703}
      {{- if .Values.redis }}
      - {name: redis, containerPort: 6379}
      {{- end }}
    resources: {{ toJson .Values.resources }}
    # A node listens only after it has replayed or salvaged its log, which a restart would begin again.
    startupProbe:
      httpGet: {path: /healthz, port: https, scheme: HTTPS}
      periodSeconds: 2
      timeoutSeconds: 2
      failureThreshold: 10800
      terminationGracePeriodSeconds: 30
    livenessProbe:
      httpGet: {path: /healthz, port: https, scheme: HTTPS}
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 6
      terminationGracePeriodSeconds: 30
    readinessProbe:
      httpGet: {path: /readyz, port: https, scheme: HTTPS}
      periodSeconds: 2
      timeoutSeconds: 2
    lifecycle:
      preStop:
        exec:
          command:
            - starling-pod
            - stop
            - "{{ int .Values.stopWaitSeconds }}"
            - "{{ .Values.handoverSeconds | default 3600 | int }}"
{{- end }}

{{/* A hash of the nodes' pod template, from which the check before an upgrade knows which pods would restart. */}}
{{- define "starling.template" -}}
{{- $metadata := include "starling.metadata" (list . "node" .Values.podLabels .Values.podAnnotations) -}}
{{ print $metadata "\n" (include "starling.node" .) | fromYaml | toJson | sha256sum | trunc 16 }}
{{- end }}
