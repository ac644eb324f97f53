{{/*
Parts of pods. With --reuse-values, the values that a later release added are absent and the image may be old. So whatever
needs a new image depends on such a value.
*/}}
{{- define "hexad.metricsHost" }}{{ if .Values.exposeMetrics }}0.0.0.0{{ else }}127.0.0.1{{ end }}{{ end }}

{{- define "hexad.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: [{{ range .Values.imagePullSecrets }}{name: {{ quote . }}}, {{ end }}]
{{- range $name, $value := pick .Values "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* (list ROOT COMPONENT): the user's labels cannot replace those that select the pod. */}}
{{- define "hexad.podLabels" }}
{{- merge (include "hexad.labels" . | fromJson) ((first .).Values.podLabels | default dict) | toJson }}
{{- end }}

{{- define "hexad.image" -}}
image: {{ quote .Values.image }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
{{- end }}

{{- define "hexad.unprivilegedPod" -}}
securityContext:
  runAsNonRoot: true
  runAsUser: 7400
  runAsGroup: 7400
  fsGroup: 7400
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "hexad.unprivileged" -}}
securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end }}

{{/* (list ROOT CONTAINER): without requests, a pod is the first to be evicted. */}}
{{- define "hexad.resources" }}
{{- $large := has (last .) (list "node" "server") }}
{{- $requests := dict "cpu" (ternary "100m" "20m" $large) "memory" (ternary "512Mi" "256Mi" $large) -}}
resources: {{ get (first .).Values.resources (last .) | default (dict "requests" $requests) | toJson }}
{{- end }}

{{/* (list ROOT COMPONENT REPLICAS): a Service, a budget, and a StatefulSet up to its pods' volumes. They store nothing. */}}
{{- define "hexad.writers" }}
{{- $root := first . }}
{{- $component := initial . }}
{{- $name := printf "%s-%s" $root.Release.Name (last $component) }}
{{- $labels := include "hexad.labels" $component -}}
{{ include "hexad.serviceAndBudget" $component }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec:
  replicas: {{ if $root.Values.recovery }}0{{ else }}{{ last . }}{{ end }}
  ordinals: {start: 1}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ include "hexad.podLabels" $component }}}
    spec:
      {{- include "hexad.pod" $root | nindent 6 }}
      shareProcessNamespace: true # the pod's first process reaps orphans
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway,
           labelSelector: {matchLabels: {{ $labels }}}}
      volumes:
        - {name: cluster, configMap: {name: {{ $root.Release.Name }}-cluster}}
        - {name: writer-tls, secret: {secretName: {{ $root.Release.Name }}-writer-tls, defaultMode: 0400}}
        - {name: state, emptyDir: {}}
{{- end }}

{{/* (list ROOT PREFIX): the Secrets of the jobs whose directory begins with PREFIX. An empty one adds the archive. */}}
{{- define "hexad.jobVolumes" }}
{{- $jobs := (first .).Values.jobs | default dict }}
{{- range $directory, $secret := $jobs.secrets }}
{{- if hasPrefix (last $) $directory }}
- {name: job-{{ sha1sum $directory }}, secret: {secretName: {{ quote $secret }}, defaultMode: 0400}}
{{- end }}
{{- end }}
{{- if and $jobs.archiveClaim (not (last .)) }}
- {name: archive, persistentVolumeClaim: {claimName: {{ quote $jobs.archiveClaim }}}}
{{- end }}
{{- end }}

{{- define "hexad.jobMounts" }}
{{- $jobs := (first .).Values.jobs | default dict }}
{{- range $directory, $secret := $jobs.secrets }}
{{- if hasPrefix (last $) $directory }}
- {name: job-{{ sha1sum $directory }}, mountPath: /cluster/jobs/{{ $directory }}}
{{- end }}
{{- end }}
{{- if and $jobs.archiveClaim (not (last .)) }}
- {name: archive, mountPath: /archive}
{{- end }}
{{- end }}

{{/* (list PORT GOOD [BAD]): ready while the container's metrics have a GOOD line, and no BAD one. They may listen only on loopback. */}}
{{- define "hexad.readyIfMetric" -}}
readinessProbe:
  exec:
    command:
      - bash
      - -ec
      - |
        exec 3<>/dev/tcp/127.0.0.1/$0
        printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3
        page=$(cat <&3)
        grep -Eq "$1" <<<"$page" && ! grep -Eq "${2:-^unready}" <<<"$page"
      {{- range . }}
      - {{ quote . }}
      {{- end }}
  # A server's pod needs a few seconds to find out that it is unfit, and a rollout must not continue before. Older
  # Kubernetes releases ignore minReadySeconds in a Parallel rollout (kubernetes/kubernetes#119234).
  initialDelaySeconds: 5
  successThreshold: 2
  periodSeconds: 5
  timeoutSeconds: 10
{{- end }}

{{/* (list NUMBERS TIMEOUT): a line for `sh -e` that waits until these nodes have caught up. The shell expands NUMBERS. */}}
{{- define "hexad.awaitNodes" -}}
for n in {{ first . }}; do hexad status --wait --node "n$n" --timeout {{ last . }} --topology /cluster/topology.toml --tls /tls; done
{{- end }}
