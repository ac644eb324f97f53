{{/* The pod of a storage node and a compute. */}}
{{- define "hexad.nodePod" }}
{{- $name := .Release.Name }}
{{- $tables := (.Values.dynamodb).volumes }}
{{- $labels := include "hexad.labels" (list . "node") -}}
metadata:
  labels: {{ include "hexad.podLabels" (list . "node") }}
  annotations: {{ toJson .Values.nodeAnnotations }}
spec:
  {{- include "hexad.pod" . | nindent 2 }}
  {{- include "hexad.unprivilegedPod" . | nindent 2 }}
  topologySpreadConstraints:
    - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway,
       labelSelector: {matchLabels: {{ $labels }}}}
  volumes:
    - {name: cluster, configMap: {name: {{ $name }}-cluster}}
    - {name: node-tls, secret: {secretName: {{ $name }}-node-tls, defaultMode: 0440}}
    - {name: compute-tls, secret: {secretName: {{ $name }}-compute-tls, defaultMode: 0440}}
    {{- if $tables }}
    - name: dynamodb
      projected: {defaultMode: 0440, sources: [{secret: {name: {{ $name }}-dynamodb-tls}}, {secret: {name: {{ $name }}-dynamodb-keys}}]}
    {{- end }}
  containers:
    - name: node
      {{- include "hexad.image" . | nindent 6 }}
      {{- include "hexad.unprivileged" . | nindent 6 }}
      {{- include "hexad.resources" (list . "node") | nindent 6 }}
      env:
        - &number {name: NUMBER, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
        - {name: REVISION, valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}}
      command: [hexad-storage-node, --id, n$(NUMBER), --data, /data/node, --topology, /cluster/topology.toml,
                --tls, /tls, --listen, "0.0.0.0:7401", --metrics, "{{ include "hexad.metricsHost" . }}:9401"]
      # A rollout looks only at the pods that it has restarted, so each waits for all nodes. It must never give up: a
      # restart is no remedy for a long catch-up. The node serves meanwhile.
      # Other restarts do not wait, or one absent node would keep every pod out of DynamoDB's Service. So the disk records
      # the revision that has passed. If it is too full for that, the next start waits again.
      startupProbe:
        exec:
          command:
            - sh
            - -ec
            - |
              grep -qsxF "$REVISION" /data/revision && exit
              {{ include "hexad.awaitNodes" (list "$NUMBER 1 2 3 4 5 6" "20s") }}
              echo "$REVISION" >/data/revision || true
        periodSeconds: 2
        timeoutSeconds: 180
        failureThreshold: 1000000
      # Both nodes of its zone, so that the loss of one uses up the disruption budget.
      readinessProbe:
        exec: {command: [sh, -ec, '{{ include "hexad.awaitNodes" (list "$((1 + (NUMBER + 2) % 6)) $NUMBER" "3s") }}']}
        periodSeconds: 10
        timeoutSeconds: 30
        failureThreshold: 1
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: cluster, mountPath: /cluster}
        - {name: node-tls, mountPath: /tls}
    - name: compute
      {{- include "hexad.image" . | nindent 6 }}
      {{- include "hexad.unprivileged" . | nindent 6 }}
      {{- include "hexad.resources" (list . "compute") | nindent 6 }}
      env: [*number]
      # It exits until the cluster is formed, and Kubernetes would delay each restart further. The wait is
      # bounded, because the nodes may need a compute to repair them. A recovery cannot change the pod, because no
      # rollout ends without a quorum.
      command:
        - sh
        - -c
        - |
          trap exit TERM
          await_recovery() { while [ -e /cluster/recovery ]; do sleep 2; done; }
          await_recovery
          timeout 60 sh -c 'until hexad status --wait --node "n$NUMBER" --json --topology /cluster/topology.toml --tls /tls |
            grep -Eq "\"formed\": ?true"; do sleep 1; done' & wait
          await_recovery
          { until [ -e /cluster/recovery ]; do sleep 2; done; kill 1; } &
          exec hexad-compute --id "compute$NUMBER" --standby --volume main --topology /cluster/topology.toml \
            {{- if $tables }}
            --volume {{ join "," $tables }} --dynamodb :8000 --dynamodb-keys /dynamodb/keys --dynamodb-tls /dynamodb \
            {{- end }}
            --computes /cluster/computes --tls /tls --listen 0.0.0.0:7400 --metrics {{ include "hexad.metricsHost" . }}:9400
      readinessProbe: {tcpSocket: {port: {{ if $tables }}8000{{ else }}7400{{ end }}}, periodSeconds: 2}
      volumeMounts:
        - {name: cluster, mountPath: /cluster}
        - {name: compute-tls, mountPath: /tls}
        {{- if $tables }}
        - {name: dynamodb, mountPath: /dynamodb}
        {{- end }}
{{- end }}
