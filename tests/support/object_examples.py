"""Objects that the API server takes, and edits that make it refuse them."""

import yaml

OBJECTS = {
    "Deployment": """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: till
  creationTimestamp: null
  labels: {tier: web, empty: ""}
  annotations: {Shop.Invalid/retries: "3"}
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}, annotations: null}
    spec:
      affinity: {}
      tolerations: []
      nodeSelector: null
      dnsPolicy: ""
      volumes: [{name: cache, emptyDir: {sizeLimit: 1Gi}}, {name: spool, emptyDir: null}]
      containers:
        - name: till
          image: registry.invalid/till:1
          imagePullPolicy: Always
          args: null
          env: [{name: MODE, value: fast}, {name: EMPTY, value: null}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 0.5, memory: 64Mi}, limits: {cpu: 1, memory: 128Mi}}
          volumeMounts: [{name: cache, mountPath: /cache}, {name: spool, mountPath: /spool}]
          livenessProbe: {httpGet: {port: http}, successThreshold: 1}
          readinessProbe: {tcpSocket: {port: 8080}}
        - {name: proxy, image: "registry.invalid/proxy:1"}
""",
    "Service": """\
apiVersion: v1
kind: Service
metadata: {name: till}
spec:
  type: ClusterIP
  ports: [{name: web, port: 80, targetPort: http, nodePort: null}, {name: admin, port: 81, targetPort: 8080}]
""",
    "CronJob": """\
apiVersion: batch/v1
kind: CronJob
metadata: {name: settle}
spec:
  schedule: "*/5 1-3,22 ? jan-DEC MON-5"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: run, image: "registry.invalid/run:1"}]
""",
    "ConfigMap": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: till.v2}\ndata: {app.size_1: '3', empty: null}\n",
    "Ingress": """\
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: till}
spec:
  rules:
    - host: "*.shop.invalid"
      http: {paths: [{path: /pay, pathType: Prefix, backend: {service: {name: till, port: {number: 80}}}}]}
""",
    "PodDisruptionBudget": "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: till}\nspec: {minAvailable: 50%}\n",
    "HorizontalPodAutoscaler": """\
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: till}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: till}
  minReplicas: 2
  maxReplicas: 4
  metrics: [{type: Pods, pods: {metric: {name: load}, target: {type: AverageValue, averageValue: 10}}}]
""",
    "Queue": "apiVersion: shop.invalid/v1\nkind: Queue\nmetadata: {name: orders}\n"
    "spec: {size: 3, mode: fifo, delay: 5s, port: 80, owner: null, extra: {any: [1]}}\n",
}
QUEUE_DEFINITION = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queues.shop.invalid
spec:
  group: shop.invalid
  scope: Namespaced
  names:
    kind: Queue
    plural: queues
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [size, class]
              properties:
                size: {type: integer, maximum: 9}
                class: {type: string, default: plain}
                mode: {type: string, enum: [fifo, lifo]}
                delay: {type: string, pattern: "^[0-9]+s$"}
                port: {x-kubernetes-int-or-string: true}
                owner: {type: string}
                extra: {type: object, x-kubernetes-preserve-unknown-fields: true}
"""
# The kind, a text, its replacement, and a part of the finding.
BREAKING_EDITS = [
    ("Deployment", '"3"', "3", "retries must be text"),
    ("Deployment", "tier: web", "tier: web/1", "labels.tier"),
    ("Deployment", "tier: web", "tier: " + "w" * 64, "at most 63"),
    ("Deployment", "tier: web", "a/b/c: web", "a key"),
    ("Deployment", "  name: till\n  creation", "  name: Till\n  creation", "metadata.name"),
    ("Deployment", "replicas: 2", 'replicas: "2"', "must be a whole number"),
    ("Deployment", "replicas: 2", "replica: 2", "the nearest is replicas"),
    ("Deployment", "type: RollingUpdate", "type: Recreate", "Recreate"),
    ("Deployment", "matchLabels: {app: till}", "matchLabels: {app: other}", "selector does not match"),
    ("Deployment", "tolerations: []", "tolerations: {}", "must be a list"),
    ("Deployment", "affinity: {}", "restartPolicy: Never", "must be Always"),
    ("Deployment", "sizeLimit: 1Gi", "sizeLimit: 1GB", "quantity"),
    ("Deployment", "emptyDir: null", "emptyDir: {}, configMap: {name: a}", "together with"),
    ("Deployment", "name: proxy", "name: till", "more than once"),
    ("Deployment", ', image: "registry.invalid/proxy:1"', "", "image is required"),
    ("Deployment", "Always", "always", "one of Always"),
    ("Deployment", "value: fast", "value: true", "needs quotes"),
    (
        "Deployment",
        "value: fast",
        "value: fast, valueFrom: {fieldRef: {fieldPath: metadata.name}}",
        "valueFrom",
    ),
    ("Deployment", "8080}]", "8080}, {name: metrics-endpoint, containerPort: 9}]", "at most 15"),
    ("Deployment", "8080}]", "8080}, {containerPort: 70000}]", "at most 65535"),
    ("Deployment", "cpu: 0.5", "cpu: 1500m", "more cpu than its limit"),
    ("Deployment", "64Mi", "64MB", "wrong unit"),
    ("Deployment", "/spool", "/cache", "more than once"),
    ("Deployment", "successThreshold: 1", "successThreshold: 2", "must be 1"),
    ("Deployment", "successThreshold: 1", "exec: {command: [ok]}", "together with"),
    ("Service", "name: till", "name: till.v2", "metadata.name"),
    ("Service", "name: admin, ", "", "needs a name"),
    ("Service", "port: 81", "port: 80", "more than once"),
    ("Service", "targetPort: 8080", 'targetPort: "8080"', "at least one"),
    ("Service", "nodePort: null", "nodePort: 30080", "nodePort"),
    ("Service", "ClusterIP", "Headless", "one of"),
    ("CronJob", "MON-5", "7", "cron"),
    ("CronJob", "*/5", "0 */5", "cron"),
    ("CronJob", "1-3", "3-1", "cron"),
    ("CronJob", "settle", "s" * 53, "at most 52"),
    ("CronJob", "restartPolicy: Never", "hostname: a", "OnFailure or Never"),
    ("CronJob", "batch/v1", "apps/v1", "no such kind"),
    ("ConfigMap", "'3'", "3", "needs quotes"),
    ("ConfigMap", "app.size_1", "app/size", "a key"),
    ("Ingress", "pathType: Prefix, ", "", "pathType is required"),
    ("Ingress", "/pay", "pay", "start with /"),
    ("Ingress", "*.shop", "https://shop", "host"),
    ("Ingress", "k8s.io/v1", "k8s.io/v1beta1", "do not serve"),
    ("PodDisruptionBudget", "50%", "50%, maxUnavailable: 1", "together with"),
    ("HorizontalPodAutoscaler", "minReplicas: 2", "minReplicas: 5", "above maxReplicas"),
    ("Queue", "size: 3", "size: 10", "at most 9"),
    ("Queue", "size: 3, ", "", "size is required"),
    ("Queue", "size: 3", "size: three", "whole number"),
    ("Queue", "fifo", "random", "one of fifo, lifo"),
    ("Queue", "5s", "5 seconds", "pattern"),
    ("Queue", "mode:", "mood:", "not a known field"),
    ("Queue", "invalid/v1", "invalid/v2", "does not serve"),
]


def load_edited_object(kind, old="", new=""):
    assert old in OBJECTS[kind]
    return yaml.safe_load(OBJECTS[kind].replace(old, new, 1))
