{{- if .Values.generateSecrets }}
{{- $name := .Release.Name }}
{{- $labels := include "hexad.labels" (list . "secrets") }}
{{- $ca := "" }}
{{- with lookup "v1" "Secret" .Release.Namespace (print $name "-ca") }}
{{- $ca = buildCustomCert (index .data "tls.crt") (index .data "tls.key") }}
{{- else }}
{{- if $.Release.IsUpgrade }}
{{- fail (printf "the Secret %s-ca is missing, and a new CA would cut the running processes off; restore it, or set generateSecrets=false" $name) }}
{{- end }}
{{- $ca = genCA (print "Hexad " $name) 3650 }}
{{- end }}
{{- $password := dig "data" "password" (randAlphaNum 32 | b64enc) (lookup "v1" "Secret" .Release.Namespace (print $name "-client")) -}}
# These two outlive the release, like its data.
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}-ca, labels: {{ $labels }}, annotations: {helm.sh/resource-policy: keep}}
data: {tls.crt: {{ b64enc $ca.Cert }}, tls.key: {{ b64enc $ca.Key }}}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}-client, labels: {{ $labels }}, annotations: {helm.sh/resource-policy: keep}}
data: {ca.crt: {{ b64enc $ca.Cert }}, password: {{ quote $password }}}
{{- $servers := list }}
{{- $components := list "clones" }}
{{- range .Values.servers }}{{ $components = concat $components (list .volume (print .volume "-active")) }}{{ end }}
{{- range $components }}
{{- $short := printf "%s-%s" $name . }}
{{- $full := include "hexad.service" (list $ .) }}
{{- $servers = append $servers $short }}
{{- $servers = concat $servers (list (print $short "." $.Release.Namespace) (print $short "." $.Release.Namespace ".svc") $full (print "*." $full)) }}
{{- end }}
{{- $certificates := dict "node" (list "node.hexad") "compute" (list "compute.hexad") "writer" (list "mount.hexad") "admin" list "server" $servers }}
{{- if (.Values.dynamodb).volumes }}
{{- $short := print $name "-dynamodb" }}
{{- $in := print $short "." .Release.Namespace }}
{{- $nodes := print "*." (include "hexad.service" (list . "node")) }}
{{- $_ := set $certificates "dynamodb" (list $short $in (print $in ".svc") (include "hexad.service" (list . "dynamodb")) $nodes) }}
{{- $first := printf "admin %s write *\n" (randAlphaNum 40) | b64enc }}
---
# You may edit it. The computes reload it.
apiVersion: v1
kind: Secret
metadata: {name: {{ $short }}-keys, labels: {{ $labels }}, annotations: {helm.sh/resource-policy: keep}}
data: {keys: {{ dig "data" "keys" $first (lookup "v1" "Secret" .Release.Namespace (print $short "-keys")) | quote }}}
{{- end }}
{{- range $role, $names := $certificates }}
{{- $issued := genSignedCert (print $role "." $name) nil $names 365 $ca }}
---
# Each upgrade renews it, and the processes reload it.
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}-{{ $role }}-tls, labels: {{ $labels }}}
data: {ca.crt: {{ b64enc $ca.Cert }}, tls.crt: {{ b64enc $issued.Cert }}, tls.key: {{ b64enc $issued.Key }}}
{{- end }}
{{- end }}
