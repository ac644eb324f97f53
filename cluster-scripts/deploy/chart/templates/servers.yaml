{{- $name := .Release.Name }}
{{- range .Values.servers }}
{{- $component := list $ .volume }}
{{- $labels := include "hexad.labels" $component }}
---
{{ include "hexad.serviceAndBudget" $component }}
---
# Only the active pod listens, and clients try every address of the Service. There is no readiness probe: a standby
# must count as ready, or rollouts would stall.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}-{{ .volume }}, labels: {{ $labels }}}
spec:
  replicas: {{ .replicas }}
  ordinals: {start: 1}
  serviceName: {{ $name }}-{{ .volume }}
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ include "hexad.podLabels" $component }}}
    spec:
      {{- include "hexad.pod" $ | nindent 6 }}
      shareProcessNamespace: true # the pod's first process reaps orphans
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway,
           labelSelector: {matchLabels: {{ $labels }}}}
      volumes:
        - {name: cluster, configMap: {name: {{ $name }}-cluster}}
        - {name: writer-tls, secret: {secretName: {{ $name }}-writer-tls, defaultMode: 0400}}
        - name: secrets
          projected:
            defaultMode: 0400
            sources:
              - secret: {name: {{ $name }}-server-tls}
              - secret: {name: {{ $name }}-client, items: [{key: password, path: password}]}
        - {name: state, emptyDir: {}}
        - {name: shared-memory, emptyDir: {medium: Memory}}
      containers:
        - name: server
          {{- include "hexad.image" $ | nindent 10 }}
          securityContext: {privileged: true} # FUSE, and a private mount namespace
          resources: {{ toJson $.Values.resources.server }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          command: [hexad, serve, {{ quote .volume }}, --topology, /cluster/topology.toml, --tls, /tls, --secrets, /secrets,
                    --advertise, "$(POD).{{ include "hexad.service" $component }}", --state-dir, /state/server,
                    {{- with .cache }} --cache, {{ quote . }},{{ end }}
                    {{- with .cacheDisk }} --cache-disk, {{ quote . }},{{ end }}
                    --listen, "0.0.0.0:7410", --metrics, "{{ include "hexad.metricsHost" $ }}:9410"]
          ports: [{name: {{ .engine }}, containerPort: {{ int .port }}}]
          volumeMounts:
            - {name: cluster, mountPath: /cluster}
            - {name: writer-tls, mountPath: /tls}
            - {name: secrets, mountPath: /secrets}
            - {name: state, mountPath: /state}
            - {name: shared-memory, mountPath: /dev/shm}
{{- end }}
