# Three nodes that are one Alertmanager: `kubectl apply --filename alertmanager.yml`. Put in your image, as docs/kubernetes.md
# builds it. Prometheus sends to all nodes, which it finds as the A records of `alertmanager`, port 9093.
# The pods wait for a Secret with the two files of "Gossip over TLS" in docs/high-availability.md:
#   kubectl create secret generic gossip --from-file=gossip.pem --from-file=tls.yml
apiVersion: v1
kind: ConfigMap
metadata:
  name: alertmanager
data:
  alertmanager.yml: |
    route:
      receiver: team
      group_by: [alertname]
    receivers:
    - name: team
      webhook_configs:
      - url: http://sink.default.svc:5001/
---
apiVersion: v1
kind: Service
metadata:
  name: alertmanager
  labels: {app: alertmanager}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes find one another before they are ready
  selector: {app: alertmanager}
  ports:
  - {name: web, port: 9093}
  - {name: gossip, port: 9094}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: alertmanager
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: alertmanager}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alertmanager
spec:
  serviceName: alertmanager
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: alertmanager}
  template:
    metadata:
      labels: {app: alertmanager}
    spec:
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {app: alertmanager}
      containers:
      - name: alertmanager
        image: registry.example.org/amfast:build-1
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        args:
        - --config.file=/etc/alertmanager/alertmanager.yml
        - --config.auto-reload
        - --storage.path=/alertmanager
        - --cluster.listen-address=$(POD_IP):9094
        - --cluster.peer-name=$(POD_NAME)
        - --cluster.peer=alertmanager-0.alertmanager:9094
        - --cluster.peer=alertmanager-1.alertmanager:9094
        - --cluster.peer=alertmanager-2.alertmanager:9094
        - --cluster.tls-config=/etc/gossip/tls.yml
        ports:
        - {name: web, containerPort: 9093}
        - {name: gossip, containerPort: 9094}
        # Without this, the liveness probe would kill a pod whose start takes a minute, as on a starved host, each time.
        startupProbe:
          httpGet: {path: /-/healthy, port: web}
          timeoutSeconds: 10
          failureThreshold: 60
        readinessProbe:
          httpGet: {path: /-/ready, port: web}
        livenessProbe:
          httpGet: {path: /-/healthy, port: web}
          # A node that is short of CPU still pages, and a restart would only add to its work.
          timeoutSeconds: 10
          failureThreshold: 6
        resources:
          # This request is enough for 10,000 alerts: see docs/reference/sizing.md.
          requests: {cpu: 50m, memory: 128Mi}
          limits: {memory: 256Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: config, mountPath: /etc/alertmanager}
        - {name: gossip, mountPath: /etc/gossip}
        - {name: data, mountPath: /alertmanager}
      volumes:
      - name: config
        configMap: {name: alertmanager}
      - name: gossip
        secret: {secretName: gossip}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 1Gi}
