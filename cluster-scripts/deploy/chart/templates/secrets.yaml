{{- /*
(list ROOT NAME DEFAULTS FIXED): a Secret that users may edit. A rollback applies an old manifest, so this is in none. A hook
creates it, and replaces it only to correct the FIXED data, or to add the annotation without which an upgrade from chart 0.3.0
would delete it.
*/}}
{{- define "hexad.editableSecret" }}
{{- $root := first . }}
{{- $name := printf "%s-%s" $root.Release.Name (index . 1) }}
{{- $found := lookup "v1" "Secret" $root.Release.Namespace $name }}
{{- $old := dig "data" dict $found }}
{{- $data := mustMergeOverwrite dict (index . 2) $old (last .) }}
{{- if or (ne (toJson $data) (toJson $old)) (ne (dig "metadata" "annotations" "helm.sh/resource-policy" "" $found) "keep") }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{ set (include "hexad.labels" (list $root "secrets") | fromJson) "app.kubernetes.io/managed-by" "Helm" | toJson }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/resource-policy: keep
    # With these and the label managed-by, `helm upgrade` to chart 0.3.0 can adopt it.
    meta.helm.sh/release-name: {{ quote $root.Release.Name }}
    meta.helm.sh/release-namespace: {{ quote $root.Release.Namespace }}
data: {{ toJson $data }}
{{- end }}
{{- end }}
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
# It outlives the release, like its data.
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}-ca, labels: {{ $labels }}, annotations: {helm.sh/resource-policy: keep}}
data: {tls.crt: {{ b64enc $ca.Cert }}, tls.key: {{ b64enc $ca.Key }}}
{{- include "hexad.editableSecret" (list . "client" (dict "password" (randAlphaNum 32 | b64enc)) (dict "ca.crt" (b64enc $ca.Cert))) }}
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
{{- include "hexad.editableSecret" (list . "dynamodb-keys" (dict "keys" $first) dict) }}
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
