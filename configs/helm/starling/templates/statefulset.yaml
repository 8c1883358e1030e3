{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" .Release.Name) }}
{{- fail "the release's name becomes part of host names: use up to 40 letters, digits and hyphens, a letter first" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.nodes }}
  serviceName: {{ .Release.Name }}-peers
  # No pod is ready before a majority runs. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "starling.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "starling.selector" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      terminationGracePeriodSeconds: {{ add .Values.stopWaitSeconds 60 }}
      {{- if .Values.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "starling.selector" . | nindent 18 }}
      {{- end }}
      {{- include "starling.pod" . | nindent 6 }}
      {{- if .Values.zones.enabled }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
      serviceAccountName: {{ .Release.Name }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "starling.selector" . | nindent 14 }}
      initContainers:
        - name: zone
          {{- include "starling.container" . | nindent 10 }}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
          args: [starling-zone, $(MACHINE), {{ quote .Values.zones.label }}, /tmp/zone]
          env:
            - name: MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          resources: {{ toJson .Values.jobResources }}
      {{- end }}
      containers:
        - name: node
          {{- include "starling.container" . | nindent 10 }}
            - {name: data, mountPath: /var/lib/starling}
          {{- if .Values.zones.enabled }}
          args: [sh, -ec, 'read -r zone </tmp/zone; exec kvnode --config /etc/starling/kvnode.toml --node.zone "$zone"']
          {{- end }}
          env:
            {{- include "starling.login" . | nindent 12 }}
            {{- include "starling.settings" . | nindent 12 }}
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
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop:
              exec:
                command: [starling-before-stop, "{{ int .Values.stopWaitSeconds }}"]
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
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "starling.selector" . | nindent 6 }}
