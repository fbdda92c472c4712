apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: playhouses-api}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: playhouses-api}
  minReplicas: 1
  maxReplicas: 2
  metrics:
    - type: External
      external:
        metric: {name: gateway_requests_per_minute}
        target: {type: AverageValue, averageValue: "19"}
