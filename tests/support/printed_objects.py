"""One object of many kinds, each with the name and namespace `shop`, and the printer columns of the custom kinds."""

import yaml


def parse_objects(text):
    return [
        {
            "apiVersion": "v1",
            "kind": kind,
            **fields,
            "metadata": {"name": "shop", "namespace": "shop", **fields.get("metadata", {})},
        }
        for kind, fields in yaml.safe_load(text).items()
    ]


BUILT_IN_OBJECTS = parse_objects("""
Namespace: {}
ServiceAccount: {metadata: {name: default}}
Node:
  metadata: {labels: {node-role.kubernetes.io/worker: ""}}
  spec: {unschedulable: true}
  status: {conditions: [{type: Ready, status: "True"}], nodeInfo: {kubeletVersion: v1.34.3}}
Pod:
  spec: &pod {containers: [{name: web, image: "web:1"}]}
  status:
    phase: Running
    containerStatuses: [{name: web, restartCount: 4, state: {waiting: {reason: CrashLoopBackOff}}}]
Deployment:
  apiVersion: apps/v1
  spec: &workload
    replicas: 3
    selector: {matchLabels: {app: web}}
    template: {metadata: {labels: {app: web}}, spec: *pod}
  status: {replicas: 3, readyReplicas: 1, updatedReplicas: 2}
ReplicaSet: {apiVersion: apps/v1, spec: *workload, status: {replicas: 2, readyReplicas: 1}}
StatefulSet: {apiVersion: apps/v1, spec: *workload}
DaemonSet: {apiVersion: apps/v1, spec: *workload, status: {desiredNumberScheduled: 5, numberReady: 4}}
Job:
  apiVersion: batch/v1
  spec: &job {parallelism: 3, template: {spec: {<<: *pod, restartPolicy: Never}}}
CronJob: {apiVersion: batch/v1, spec: {schedule: "5 * * * *", timeZone: Etc/UTC, jobTemplate: {spec: *job}}}
Service: {spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80}]}}
EndpointSlice:
  apiVersion: discovery.k8s.io/v1
  addressType: IPv4
  endpoints: [{addresses: [192.0.2.7]}]
  ports: [{port: 80}]
Ingress: {apiVersion: networking.k8s.io/v1, spec: {ingressClassName: edge, rules: [{host: shop.example.com}]}}
NetworkPolicy: {apiVersion: networking.k8s.io/v1, spec: {podSelector: {matchLabels: {app: web}}}}
ConfigMap: {data: {pool: "5", mode: fast}}
Secret: {stringData: {login: made-up}}
PersistentVolumeClaim: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
PersistentVolume: {spec: {accessModes: [ReadWriteOnce], capacity: {storage: 2Gi}, hostPath: {path: /data}}}
StorageClass: {apiVersion: storage.k8s.io/v1, provisioner: example.com/disk}
HorizontalPodAutoscaler:
  apiVersion: autoscaling/v2
  spec: {maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: shop}}
PodDisruptionBudget: {apiVersion: policy/v1, spec: {minAvailable: 50%}}
ResourceQuota: {spec: {hard: {pods: "9"}}, status: {hard: {pods: "9"}, used: {pods: "1"}}}
""")
*CUSTOM_OBJECTS, VAULT = parse_objects("""
Application: {apiVersion: example.com/v1, status: {sync: {status: OutOfSync}, health: {status: Degraded}}}
Certificate:
  apiVersion: example.com/v1
  status: {conditions: [{type: Ready, status: "False", message: no such issuer}]}
RayCluster: {apiVersion: example.com/v1, spec: {share: 0.5}, status: {workers: 3, state: failed}}
Route: {apiVersion: example.com/v1, spec: {hosts: [a.example.com, b.example.com], paused: true}}
Widget: {apiVersion: example.com/v1}
Vault:
  apiVersion: example.com/v1
  spec: {password: q7xk, database: {env: [{name: DB_PASSWORD, value: "fig&9lantern"}]}}
  status: {phase: Sealed}
""")
VAULT_SECRETS = ("q7xk", "9lantern")
COLUMNS_BY_KIND = yaml.safe_load("""
Application:
- {name: Sync Status, jsonPath: .status.sync.status}
- {name: Health Status, jsonPath: .status.health.status}
Certificate:
- {name: Ready, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
- {name: Status, jsonPath: '.status.conditions[?(@.type=="Ready")].message', priority: 1}
RayCluster:
- {name: Ready, jsonPath: .status.workers, type: integer}
- {name: Share, jsonPath: .spec.share, type: number}
- {name: Head, jsonPath: .status.head}
Route:
- {name: Hosts, jsonPath: .spec.hosts}
- {name: Paused, jsonPath: .spec.paused, type: boolean}
Widget: []
Vault:
- {name: Entry, jsonPath: .spec.password}
- {name: First, jsonPath: '.spec.database.env[0].value'}
- {name: Database, jsonPath: .spec.database}
- {name: Phase, jsonPath: .status.phase}
""")


def build_definition(document):
    kind = document["kind"]
    plural = f"{kind.lower()}s"
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
        "additionalPrinterColumns": [{"type": "string", **column} for column in COLUMNS_BY_KIND[kind]],
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [version],
        },
    }
