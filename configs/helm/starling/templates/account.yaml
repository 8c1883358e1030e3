{{- if include "starling.on" .Values.enabled }}
{{- include "starling.names" . }}
{{- /* Terminating pods need the account and its role to learn that the release has been uninstalled. */}}
{{- $keep := dict "helm.sh/resource-policy" "keep" }}
{{- if include "starling.on" (.Values.serviceAccount).create }}
{{- $annotations := merge (dict) $keep ((.Values.serviceAccount).annotations | default dict) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .Account }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "node" nil $annotations) | nindent 2 }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Name }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "node" nil $keep) | nindent 2 }}
rules:
  {{- /* Kustomize would not rename resourceNames. The scale shows no other StatefulSet's variables. */}}
  - {apiGroups: [apps], resources: [statefulsets/scale], verbs: [get]}
  - {apiGroups: [""], resources: [services], verbs: [get]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Name }}
  namespace: {{ quote .Release.Namespace }}
  {{- include "starling.metadata" (list . "node" nil $keep) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Name }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote .Account }}}
{{- if .Values.zones.enabled }}
{{- $role := print "starling:" .Release.Namespace ":" .Name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ quote $role }}
  {{- include "starling.metadata" (list . "node" nil nil) | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ quote $role }}
  {{- include "starling.metadata" (list . "node" nil nil) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote .Account }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
{{- end }}
