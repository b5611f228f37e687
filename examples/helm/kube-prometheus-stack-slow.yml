# Makes Kubernetes before 1.34 wait between two pods. Give these values last, on the way to amfast and on the way back.
# Prometheus sends to a pod before it is ready, so the new pods have all alerts when the last old one stops.
alertmanager:
  alertmanagerSpec:
    # This list replaces one in your own values, so add your sidecars to it.
    containers:
    - name: alertmanager
      readinessProbe: {initialDelaySeconds: 75}
