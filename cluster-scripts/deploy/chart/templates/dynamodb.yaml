{{- if (.Values.dynamodb).volumes }}
# Each node's compute serves it, and a standby forwards to the writer. Four nodes include both of a zone, whose pods are
# ready. publishNotReadyAddresses would also send clients to the pods of a lost worker.
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-dynamodb, labels: {{ include "hexad.labels" (list . "dynamodb") }}}
spec:
  selector: {{ include "hexad.labels" (list . "node") }}
  ports: [{name: https, port: 8000}]
{{- end }}
