{{- /* (list ROOT CONTAINER MIRRORS): the rest of a pod that runs servers, except for its arguments. */}}
{{- define "hexad.serverPod" }}
{{- $root := first . }}
        - name: secrets
          projected:
            defaultMode: 0400
            sources:
              - secret: {name: {{ $root.Release.Name }}-server-tls}
              - secret: {name: {{ $root.Release.Name }}-client, items: [{key: password, path: password}]}
        - {name: shared-memory, emptyDir: {medium: Memory}}
        {{- include "hexad.jobVolumes" (list $root (last .)) | indent 8 }}
      containers:
        - name: {{ index . 1 }}
          {{- include "hexad.image" $root | nindent 10 }}
          {{- include "hexad.resources" (list $root (index . 1)) | nindent 10 }}
          securityContext: {privileged: true} # FUSE, and a private mount namespace
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          volumeMounts:
            - {name: cluster, mountPath: /cluster}
            - {name: writer-tls, mountPath: /tls}
            - {name: secrets, mountPath: /secrets}
            - {name: state, mountPath: /state}
            - {name: shared-memory, mountPath: /dev/shm}
            {{- include "hexad.jobMounts" (list $root (last .)) | indent 12 }}
{{- end }}
{{- range .Values.servers }}
{{- $component := list $ .volume }}
---
{{ include "hexad.writers" (list $ .volume .replicas) }}
          {{- include "hexad.serverPod" (list $ "server" (printf "mirror-%s/" .volume)) }}
          command: [hexad, serve, {{ quote .volume }}, --topology, /cluster/topology.toml, --tls, /tls, --secrets, /secrets,
                    --advertise, "$(POD).{{ include "hexad.service" $component }}", --state-dir, /state/server,
                    {{- if $.Values.activeService }} --forward-port, "7420",{{ end }}
                    {{- with .cache }} --cache, {{ quote . }},{{ end }}
                    {{- with .cacheDisk }} --cache-disk, {{ quote . }},{{ end }}
                    --listen, "0.0.0.0:7410", --metrics, "{{ include "hexad.metricsHost" $ }}:9410"]
          ports:
            - {name: {{ .engine }}, containerPort: {{ int .port }}}
            {{- if $.Values.activeService }}
            - {name: active, containerPort: 7420}
            {{- end }}
          # It serves, stands by, leads to the server, or has nothing to do.
          {{- include "hexad.readyIfMetric" (list 9410 "^hexad_((server_up|server_standby|endpoint_writer_ready).* 1|server_wanted.* 0)$" "^hexad_server_unfit.* 1$") | nindent 10 }}
{{- if $.Values.activeService }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $.Release.Name }}-{{ .volume }}-active, labels: {{ include "hexad.labels" $component }}}
spec:
  selector: {{ include "hexad.labels" $component }}
  ports: [{name: {{ .engine }}, port: {{ int .port }}, targetPort: active}]
{{- end }}
{{- end }}
{{- if and .Values.servers (.Values.clones).replicas }}
---
{{ include "hexad.writers" (list . "clones" .Values.clones.replicas) }}
          {{- include "hexad.serverPod" (list . "clones" "mirror-") }}
          command: [hexad, serve, --topology, /cluster/topology.toml, --tls, /tls, --secrets, /secrets,
                    --advertise, "$(POD).{{ include "hexad.service" (list . "clones") }}", --state-dir, /state/clones,
                    --metrics, "{{ include "hexad.metricsHost" . }}:9431"]
          {{- include "hexad.readyIfMetric" (list 9431 "^hexad_clones_listed") | nindent 10 }}
{{- end }}
