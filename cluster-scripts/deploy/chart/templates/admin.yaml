{{- $name := .Release.Name }}
{{- $labels := include "hexad.labels" (list . "admin") }}
{{- $hosts := list }}
{{- range $i := until 6 }}
{{- $hosts = append $hosts (printf "%s=%s" (index $.Values.zones (mod $i 3)).name (include "hexad.nodeHost" (list $ (add1 $i)))) }}
{{- end -}}
# The administrator's directory, for `kubectl exec`. It is rebuilt at each start: `hexad up` forms six empty nodes, and
# otherwise adopts their cluster. The pod is ready once the servers serve. A running cluster does not need it.
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}-admin, labels: {{ $labels }}}
spec:
  strategy: {type: Recreate} # only one may form the cluster
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ include "hexad.podLabels" (list . "admin") }}}
    spec:
      {{- include "hexad.pod" . | nindent 6 }}
      {{- include "hexad.unprivilegedPod" . | nindent 6 }}
      volumes:
        - {name: admin-tls, secret: {secretName: {{ $name }}-admin-tls, defaultMode: 0440}}
        - {name: client, secret: {secretName: {{ $name }}-client, defaultMode: 0440}}
        - {name: dynamodb, secret: {secretName: {{ $name }}-dynamodb-keys, defaultMode: 0440, optional: true}}
        - {name: home, emptyDir: {}}
        {{- include "hexad.jobVolumes" (list . "") | indent 8 }}
      containers:
        - name: admin
          {{- include "hexad.image" . | nindent 10 }}
          {{- include "hexad.unprivileged" . | nindent 10 }}
          {{- include "hexad.resources" (list . "admin") | nindent 10 }}
          workingDir: /admin
          env: [{name: HOME, value: /admin}]
          # The Secrets replace the certificates and the password that `hexad init` generates.
          command:
            - sh
            - -ec
            - |
              trap exit TERM
              rm -rf .hexad ready
              hexad init "$@" >/dev/null
              rm -r .hexad/admin .hexad/ca.key .hexad/*.tar
              ln -s /tls .hexad/admin
              ln -sf /client/ca.crt /client/password .hexad
              ln -sf /dynamodb/keys .hexad/dynamodb.keys
              sed 's/[\\:]/\\&/g; s/^/*:*:*:postgres:/' /client/password >.hexad/pgpass
              # Only a primary can be served, and another role may last indefinitely.
              serves() { hexad dynamodb "$1" >/dev/null || hexad volume show "$1" --json | grep -Eq '"role": ?"(mirror|demoted|restoring)"'; }
              { until hexad up{{ range (.Values.dynamodb).volumes }} && serves {{ . }}{{ end }}; do sleep 2; done; touch ready; sleep infinity; } & wait
            - admin
            - --hosts={{ join "," $hosts }}
            {{- range .Values.servers }}
            - --serve={{ .engine }}:{{ .volume }}:{{ int .port }}
            {{- end }}
            {{- range (.Values.dynamodb).volumes }}
            - --serve=dynamodb:{{ . }}
            {{- end }}
          readinessProbe: {exec: {command: [test, -e, /admin/ready]}, periodSeconds: 5}
          volumeMounts:
            - {name: admin-tls, mountPath: /tls}
            - {name: client, mountPath: /client}
            - {name: dynamodb, mountPath: /dynamodb}
            - {name: home, mountPath: /admin}
            {{- include "hexad.jobMounts" (list . "") | indent 12 }}
