{{/* What values.schema.json cannot check. */}}
{{- define "hexad.check" }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,29}$" .Release.Name) }}
{{- fail "the release name is part of host names: use at most 30 of a-z, 0-9 and -, starting with a letter" }}
{{- end }}
{{- if not (regexMatch "^[a-z0-9-]{1,63}$" .Release.Namespace) }}
{{- fail "the namespace is not a valid name" }}
{{- end }}
{{- $taken := dict }}
{{- range .Values.zones }}
{{- include "hexad.claim" (list $taken (print "zone " .name)) }}
{{- include "hexad.claim" (list $taken (print "storage class " .storageClass)) }}
{{- end }}
{{- if (.Values.clones).replicas }}{{ include "hexad.claim" (list $taken "volume clones") }}{{ end }}
{{- if (.Values.jobs).secrets }}{{ include "hexad.claim" (list $taken "volume runner") }}{{ end }}
{{- with (.Values.dynamodb).volumes }}
{{- if has "main" . }}{{ fail "the volume name main is reserved; choose another one" }}{{ end }}
{{- range append . "dynamodb" | uniq }}{{ include "hexad.claim" (list $taken (print "volume " .)) }}{{ end }}
{{- include "hexad.claim" (list $taken "port 8000") }}
{{- end }}
{{- range .Values.servers }}
{{- if regexMatch "^(main|node|admin|(n|compute)[0-9]*)$" .volume }}
{{- fail (printf "the volume name %s is reserved; choose another one" .volume) }}
{{- end }}
{{- if regexMatch "^(74|94|95)[0-2][0-9]$" (print (int .port)) }}
{{- fail (printf "port %d is reserved for Hexad; choose another one" (int .port)) }}
{{- end }}
{{- include "hexad.claim" (list $taken (print "volume " .volume)) }}
{{- if $.Values.activeService }}{{ include "hexad.claim" (list $taken (print "volume " .volume "-active")) }}{{ end }}
{{- include "hexad.claim" (list $taken (print "port " (int .port))) }}
{{- end }}
{{- end }}

{{/* (list TAKEN NAME) */}}
{{- define "hexad.claim" }}
{{- if hasKey (first .) (last .) }}{{ fail (printf "%s is listed twice; each needs its own" (last .)) }}{{ end }}
{{- $_ := set (first .) (last .) true }}
{{- end }}

{{/* (list ROOT COMPONENT): the full name of a Service. A component is node, admin, clones, runner or a server's volume. */}}
{{- define "hexad.service" }}
{{- $root := first . }}
{{- printf "%s-%s.%s.svc.%s" $root.Release.Name (last .) $root.Release.Namespace $root.Values.clusterDomain }}
{{- end }}

{{/* (list ROOT NUMBER): the host name of node 1 to 6. */}}
{{- define "hexad.nodeHost" }}
{{- printf "%s-node-%d.%s" (first .).Release.Name (last .) (include "hexad.service" (list (first .) "node")) }}
{{- end }}

{{/* (list ROOT COMPONENT) */}}
{{- define "hexad.labels" }}
{{- dict "app.kubernetes.io/name" "hexad" "app.kubernetes.io/instance" (first .).Release.Name "app.kubernetes.io/component" (last .) | toJson }}
{{- end }}

{{/* (list ROOT COMPONENT): pods must find each other before they are ready. */}}
{{- define "hexad.serviceAndBudget" -}}
apiVersion: v1
kind: Service
metadata: {name: {{ (first .).Release.Name }}-{{ last . }}, labels: {{ include "hexad.labels" . }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "hexad.labels" . }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ (first .).Release.Name }}-{{ last . }}, labels: {{ include "hexad.labels" . }}}
spec:
  {{- if eq (last .) "node" }}
  maxUnavailable: 2 # one zone, whose two pods are ready only together
  {{- else }}
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector: {matchLabels: {{ include "hexad.labels" . }}}
{{- end }}
