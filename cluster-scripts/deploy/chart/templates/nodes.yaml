{{- include "hexad.check" . }}
{{- $name := .Release.Name }}
{{- $labels := include "hexad.labels" (list . "node") -}}
# The same ids and ports as from `hexad init` with one host for each node (admin.yaml).
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}-cluster, labels: {{ $labels }}}
data:
  topology.toml: |
    {{- range $i := until 6 }}
    [[node]]
    id = "n{{ add1 $i }}"
    az = "{{ (index $.Values.zones (mod $i 3)).name }}"
    address = "{{ include "hexad.nodeHost" (list $ (add1 $i)) }}:7401"
    {{- end }}
  computes: |
    {{- range $i := until 6 }}
    compute{{ add1 $i }} {{ include "hexad.nodeHost" (list $ (add1 $i)) }}:7400
    {{- end }}
  {{- $origins := list }}
  {{- range .Values.servers }}{{ $origins = append $origins (pick . "volume" "engine") }}{{ end }}
  bundle.json: {{ dict "clones" (dict "origins" $origins "ports" (dict "first" 7700 "last" 7999)) | toJson | quote }}
  {{- if .Values.recovery }}
  recovery: the computes stay down
  {{- end }}
{{- range $i := until 6 }}
---
# The StatefulSet adopts this claim, and its pod follows it into the zone.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-node-{{ add1 $i }}
  labels: {{ $labels }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  storageClassName: {{ quote (index $.Values.zones (mod $i 3)).storageClass }}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ $.Values.storage }}}}
{{- end }}
---
{{ include "hexad.serviceAndBudget" (list . "node") }}
---
# One StatefulSet for each zone would restart three nodes at once: disruption budgets do not limit rollouts.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-node
  labels: {{ $labels }}
  annotations: {hexad/pod-checksum: {{ include "hexad.nodePod" . | sha256sum | quote }}}
spec:
  replicas: 6
  ordinals: {start: 1}
  serviceName: {{ $name }}-node
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  # No class has this name. A deleted claim stays pending instead of coming back in the wrong zone.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: created-by-helm, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    {{- include "hexad.nodePod" . | nindent 4 }}
