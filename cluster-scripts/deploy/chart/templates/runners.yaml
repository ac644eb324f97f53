{{- if or (.Values.jobs).secrets (and .Values.servers (.Values.clones).replicas) }}
{{ include "hexad.writers" (list . "runner" 3) }}
        {{- include "hexad.jobVolumes" (list . "") | indent 8 }}
      {{- include "hexad.unprivilegedPod" . | nindent 6 }}
      containers:
        - name: runner
          {{- include "hexad.image" . | nindent 10 }}
          {{- include "hexad.unprivileged" . | nindent 10 }}
          {{- include "hexad.resources" (list . "runner") | nindent 10 }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          command: [hexad, runner, --topology, /cluster/topology.toml, --tls, /tls, --files, /cluster/jobs,
                    --name, "$(POD).{{ include "hexad.service" (list . "runner") }}", --state-dir, /state/runner,
                    --metrics, "{{ include "hexad.metricsHost" . }}:9430"]
          {{- include "hexad.readyIfMetric" (list 9430 "^HTTP/1.. 200") | nindent 10 }}
          volumeMounts:
            - {name: cluster, mountPath: /cluster}
            - {name: writer-tls, mountPath: /tls}
            - {name: state, mountPath: /state}
            {{- include "hexad.jobMounts" (list . "") | indent 12 }}
{{- end }}
