{{/* The number that a quantity such as 500m or 2Gi stands for, rounded down. */}}
{{- define "starling.quantity" -}}
{{- $units := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12
      "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit) | int64 }}
{{- end }}

{{/*
The number of nodes in each pod. The reconciler must know it, so the chart resolves "auto", by the rule of kvnode.
*/}}
{{- define "starling.count" -}}
{{- $count := dig "node" "count" 1 (.Values.settings | default dict) | toString }}
{{- if eq $count "auto" }}
  {{- $resources := .Values.resources | default dict }}
  {{- $given := merge (dict) ($resources.limits | default dict) ($resources.requests | default dict) }}
  {{- if not (and $given.cpu $given.memory) }}
    {{- fail "settings.node.count=auto needs cpu and memory in resources" }}
  {{- end }}
  {{- $cpu := include "starling.quantity" $given.cpu }}
  {{- $memory := include "starling.quantity" $given.memory }}
  {{- min (div $cpu 2) (div $memory 1073741824) 16 | max 1 }}
{{- else if and (regexMatch "^[1-9][0-9]?$" $count) (le (int $count) 64) }}
  {{- $count }}
{{- else }}
  {{- fail "settings.node.count must be auto, or a number from 1 to 64" }}
{{- end }}
{{- end }}
