{{- $name := .Release.Name }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (print $name "-node") }}
{{- $checksum := dig "metadata" "annotations" "hexad/pod-checksum" "" $running }}
{{- if and $running (ne $checksum (include "hexad.nodePod" . | sha256sum)) (not .Values.recovery) }}
# A rollout deletes its first pod even if others are down. So an upgrade that changes the nodes' pods waits for all nodes.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-wait-for-nodes
  labels: {{ include "hexad.labels" (list . "wait.for.nodes") }}
  annotations: {helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata: {labels: {{ include "hexad.podLabels" (list . "wait.for.nodes") }}}
    spec:
      {{- include "hexad.pod" . | nindent 6 }}
      {{- include "hexad.unprivilegedPod" . | nindent 6 }}
      restartPolicy: Never
      volumes:
        - {name: cluster, configMap: {name: {{ $name }}-cluster}}
        - {name: node-tls, secret: {secretName: {{ $name }}-node-tls, defaultMode: 0440}}
      containers:
        - name: wait
          {{- include "hexad.image" . | nindent 10 }}
          {{- include "hexad.unprivileged" . | nindent 10 }}
          {{- include "hexad.resources" (list . "admin") | nindent 10 }}
          # Twice, because a node may fail while it waits for another.
          command: [sh, -ec, '{{ include "hexad.awaitNodes" (list "1 2 3 4 5 6 1 2 3 4 5 6" "1h") }}']
          volumeMounts:
            - {name: cluster, mountPath: /cluster}
            - {name: node-tls, mountPath: /tls}
{{- end }}
