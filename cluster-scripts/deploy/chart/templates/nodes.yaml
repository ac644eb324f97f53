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
metadata: {name: {{ $name }}-node, labels: {{ $labels }}}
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
    metadata:
      labels: {{ include "hexad.podLabels" (list . "node") }}
      annotations: {{ toJson .Values.nodeAnnotations }}
    spec:
      {{- include "hexad.pod" . | nindent 6 }}
      {{- include "hexad.unprivilegedPod" . | nindent 6 }}
      topologySpreadConstraints:
        - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway,
           labelSelector: {matchLabels: {{ $labels }}}}
      volumes:
        - {name: cluster, configMap: {name: {{ $name }}-cluster}}
        - {name: node-tls, secret: {secretName: {{ $name }}-node-tls, defaultMode: 0440}}
        - {name: compute-tls, secret: {secretName: {{ $name }}-compute-tls, defaultMode: 0440}}
      containers:
        - name: node
          {{- include "hexad.image" . | nindent 10 }}
          {{- include "hexad.unprivileged" . | nindent 10 }}
          resources: {{ toJson .Values.resources.node }}
          env: &number
            - {name: NUMBER, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
          command: [hexad-storage-node, --id, n$(NUMBER), --data, /data/node, --topology, /cluster/topology.toml,
                    --tls, /tls, --listen, "0.0.0.0:7401", --metrics, "{{ include "hexad.metricsHost" . }}:9401"]
          # A rollout waits for this. It must never give up: a restart is no remedy for a long catch-up.
          startupProbe:
            exec:
              command: [sh, -c, 'exec hexad status --wait --node "n$NUMBER" --timeout 20s --topology /cluster/topology.toml --tls /tls']
            periodSeconds: 2
            timeoutSeconds: 60
            failureThreshold: 1000000
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: cluster, mountPath: /cluster}
            - {name: node-tls, mountPath: /tls}
        - name: compute
          {{- include "hexad.image" . | nindent 10 }}
          {{- include "hexad.unprivileged" . | nindent 10 }}
          resources: {{ toJson .Values.resources.compute }}
          env: *number
          # It exits until the cluster is formed, and Kubernetes would delay each restart further. The wait is
          # bounded, because the nodes may need a compute to repair them.
          command:
            - sh
            - -c
            - |
              trap exit TERM
              hexad status --wait --timeout 1m --topology /cluster/topology.toml --tls /tls & wait
              exec hexad-compute --id "compute$NUMBER" --standby --volume main --topology /cluster/topology.toml \
                --computes /cluster/computes --tls /tls --listen 0.0.0.0:7400 --metrics {{ include "hexad.metricsHost" . }}:9400
          volumeMounts:
            - {name: cluster, mountPath: /cluster}
            - {name: compute-tls, mountPath: /tls}
