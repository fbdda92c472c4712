# The objects of `lab-fence`. No pod of them starts.
template: &template
  metadata: {labels: {app: sample}}
  spec: &pod
    containers: [{name: app, image: lab.test/app:1}]
    nodeSelector: {lab.test/none: none}

# Custom resources, shaped like those of Argo CD, Argo Rollouts, Flux, KServe and cert-manager: plural.group, kind, scope.
definitions:
  - [applications.argoproj.io, Application, Namespaced]
  - [applicationsets.argoproj.io, ApplicationSet, Namespaced]
  - [appprojects.argoproj.io, AppProject, Namespaced]
  - [rollouts.argoproj.io, Rollout, Namespaced]
  - [kustomizations.kustomize.toolkit.fluxcd.io, Kustomization, Namespaced]
  - [inferenceservices.fence.example.com, InferenceService, Namespaced]
  - [clusterruntimes.fence.example.com, ClusterRuntime, Cluster]

# What each kind needs, besides a name, to be valid. The server asks admission policies only about valid objects.
samples:
  pods: {spec: *pod}
  podtemplates: {template: *template}
  replicationcontrollers: {spec: {replicas: 0, template: *template}}
  services: {spec: {clusterIP: None, ports: [{port: 80}]}}
  persistentvolumeclaims: {spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Mi}}}}
  events: {involvedObject: {kind: Pod, name: sample, namespace: NAMESPACE}}
  events.events.k8s.io: {eventTime: "2026-01-01T00:00:00.000000Z", reportingController: lab.test/a, reportingInstance: a,
    action: a, reason: A, type: Normal, regarding: {kind: Pod, name: sample, namespace: NAMESPACE}}
  controllerrevisions.apps: {revision: 1, data: {a: b}}
  daemonsets.apps: {spec: {selector: &selector {matchLabels: {app: sample, kind: none}},
    template: &selected {metadata: {labels: {app: sample, kind: none}}, spec: *pod}}}
  deployments.apps: &workload {spec: {replicas: 0, selector: *selector, template: *selected}}
  replicasets.apps: {spec: {replicas: 0, selector: {matchLabels: {kind: set}}, template: {metadata: {labels: {kind: set}}, spec: *pod}}}
  statefulsets.apps: *workload
  jobs.batch: &job {spec: {suspend: true, template: {spec: {<<: *pod, restartPolicy: Never}}}}
  cronjobs.batch: {spec: {suspend: true, schedule: 0 0 1 1 *, jobTemplate: *job}}
  horizontalpodautoscalers.autoscaling: {spec: {maxReplicas: 1, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: none}}}
  endpointslices.discovery.k8s.io: {addressType: IPv4}
  ingresses.networking.k8s.io: {spec: {defaultBackend: {service: {name: sample, port: {number: 80}}}}}
  rolebindings.rbac.authorization.k8s.io: {roleRef: {kind: ClusterRole, name: view}, subjects: [{kind: User, name: reader}]}
  roles.rbac.authorization.k8s.io: {rules: [{apiGroups: [""], resources: [pods, pods/log], verbs: [get, list, watch]}]}
  resourceclaimtemplates.resource.k8s.io: {spec: {spec: {}}}
  csistoragecapacities.storage.k8s.io: {storageClassName: none}
  applications.argoproj.io: {spec: {project: none, destination: {}}}
  applicationsets.argoproj.io: {spec: {generators: [], template: {metadata: {}, spec: {project: none, destination: {}}}}}
  appprojects.argoproj.io: {spec: {}}
  rollouts.argoproj.io: *workload
  inferenceservices.fence.example.com: {spec: {predictor: *pod}}
  clusterruntimes.fence.example.com: {}
  ingressclasses.networking.k8s.io: {spec: {controller: lab.test/none}}
  ipaddresses.networking.k8s.io: {metadata: {name: 192.0.2.1}, spec: {parentRef: {resource: services, name: none}}}
  servicecidrs.networking.k8s.io: {spec: {cidrs: [192.0.2.0/28]}}
  deviceclasses.resource.k8s.io: {spec: {}}
  resourceslices.resource.k8s.io: {spec: {driver: lab.test, allNodes: true, pool: {name: none, generation: 1, resourceSliceCount: 1}}}
  csidrivers.storage.k8s.io: {spec: {}}
  csinodes.storage.k8s.io: {spec: {}}
  storageclasses.storage.k8s.io: {provisioner: lab.test/none}
  volumeattachments.storage.k8s.io: {spec: {attacher: lab.test, nodeName: none, source: {persistentVolumeName: none}}}
  volumeattributesclasses.storage.k8s.io: {driverName: lab.test, parameters: {a: b}}

# Each is tried in the pod spec of every kind that has one.
pod_places:
  pods: [spec]
  podtemplates: [template, spec]
  replicationcontrollers: [spec, template, spec]
  replicasets.apps: [spec, template, spec]
  deployments.apps: [spec, template, spec]
  statefulsets.apps: [spec, template, spec]
  daemonsets.apps: [spec, template, spec]
  jobs.batch: [spec, template, spec]
  cronjobs.batch: [spec, jobTemplate, spec, template, spec]
  rollouts.argoproj.io: [spec, template, spec]
  inferenceservices.fence.example.com: [spec, predictor]
closed_pods:
  hostNetwork: {hostNetwork: true}
  hostPID: {hostPID: true}
  hostIPC: {hostIPC: true}
  hostPath: {volumes: [{name: v, hostPath: {path: /data}}]}
  hostPort: {containers: [{name: app, ports: [{containerPort: 80, hostPort: 80}]}]}
  privileged: {containers: [{name: app, securityContext: {privileged: true}}]}
  init container: {initContainers: [{name: init, image: a, securityContext: {capabilities: {add: [NET_ADMIN]}}}]}
  escalation: {containers: [{name: app, securityContext: {allowPrivilegeEscalation: true}}]}
  capability: {containers: [{name: app, securityContext: {capabilities: {add: [NET_BIND_SERVICE, NET_ADMIN]}}}]}
  seccomp: {securityContext: {seccompProfile: {type: Unconfined}}}
  AppArmor: {containers: [{name: app, securityContext: {appArmorProfile: {type: Unconfined}}}]}
  SELinux: {securityContext: {seLinuxOptions: {type: spc_t}}}
open_pods:
  low port: {containers: [{name: app, securityContext: {capabilities: {add: [NET_BIND_SERVICE]}}}]}
  Secret: {containers: [{name: app, envFrom: [{secretRef: {name: sample}}]}]}
  account: {serviceAccountName: sample}

# Creations and patches in the open namespace: [name, is admitted, verb, kind, fields, the object if it is not `sample`].
writes:
  - [external address, false, create, services, {spec: {externalIPs: [192.0.2.1]}}]
  - [external address, false, patch, services, {spec: {externalIPs: [192.0.2.1]}}]
  - [seccomp, false, patch, deployments.apps, {spec: {template: {spec: {securityContext: {seccompProfile: {type: Unconfined}}}}}}]
  - [AppArmor annotation, false, create, deployments.apps,
    {spec: {template: {metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/app: unconfined}}}}}]
  - [listed host access, true, create, pods, {metadata: {name: listed}, spec: {hostPID: true}}]
  - [image of a pod on its node, false, patch, pods, {spec: {containers: [{name: app, image: other}]}}, on-node]
  - [label of a pod on its node, true, patch, pods, {metadata: {labels: {a: b}}}, on-node]
  - [finalizer, true, patch, configmaps, {metadata: {finalizers: [lab.test/a]}}]
  - [unlisted field, true, patch, resourcequotas, {metadata: {labels: {a: b}}, spec: {hard: {secrets: "9"}}}]
  - [rerun, true, create, jobs.batch, {metadata: {annotations: {interlock.io/rerun-of: sample}}}]
  - [own label, false, create, configmaps, {metadata: {labels: {app.kubernetes.io/name: interlock}}}]
  - [own label on pods, false, create, jobs.batch, {spec: {template: {metadata: {labels: {interlock.io/task: a}}}}}]
  - [task's account, false, create, serviceaccounts, {metadata: {name: interlock-task-b}}]
  - [task's account, false, patch, serviceaccounts, {automountServiceAccountToken: true}, interlock-task-a]
  - [task's account, false, create, pods, {spec: {serviceAccountName: interlock-task-a}}]
  - [task's account, false, create, jobs.batch, {spec: {template: {spec: {serviceAccount: interlock-task-a}}}}]
  - [task's role, false, create, roles.rbac.authorization.k8s.io, {metadata: {name: interlock-task-a}}]
  - [Argo CD's setting, false, create, configmaps, {metadata: {labels: {app.kubernetes.io/part-of: argocd}}}]
  - [role for Secrets, false, create, roles.rbac.authorization.k8s.io, {rules: [{apiGroups: [""], resources: [secrets], verbs: [get]}]}]
  - [role for workloads, true, create, roles.rbac.authorization.k8s.io,
    {rules: [{apiGroups: [apps], resources: [deployments, deployments/scale], verbs: [get, update, deletecollection]}]}]
  - [binding to admin, false, create, rolebindings.rbac.authorization.k8s.io, {roleRef: {name: admin}}]
  - [binding for Interlock, false, create, rolebindings.rbac.authorization.k8s.io,
    {subjects: [{kind: ServiceAccount, name: chat, namespace: fence-own}]}]
  - [Interlock's own binding, false, patch, rolebindings.rbac.authorization.k8s.io, {subjects: []}, own]
  - [unusual shapes, true, create, inferenceservices.fence.example.com,
    {spec: {template: text, jobTemplate: [a], containers: {a: b}, volumes: 3, ports: [80], securityContext: none}}]
  - [unusual parts, true, create, inferenceservices.fence.example.com,
    {spec: {containers: [a, [b]], volumes: [[a]], ports: [[80]], securityContext: [a], template: {spec: text}, part: {containers: null}}}]
  - [a spec that is a list, true, create, inferenceservices.fence.example.com, {spec: [a]}]
  - [debug image, true, patch, pods/ephemeralcontainers, {spec: {ephemeralContainers: [{name: d, image: lab.test/debug:1}]}}]
  - [other image, false, patch, pods/ephemeralcontainers, {spec: {ephemeralContainers: [{name: d, image: other}]}}]
  - [terminal, false, patch, pods/ephemeralcontainers, {spec: {ephemeralContainers: [{name: d, image: lab.test/debug:1, stdin: true}]}}]
  - [capability, false, patch, pods/ephemeralcontainers,
    {spec: {ephemeralContainers: [{name: d, image: lab.test/debug:1, securityContext: {capabilities: {add: [SYS_PTRACE]}}}]}}]
  - [pod on its node, false, patch, pods/ephemeralcontainers, {spec: {ephemeralContainers: [{name: d, image: lab.test/debug:1}]}}, on-node]

# Further objects of the open namespace: [kind, fields].
further_objects:
  - [pods, {metadata: {name: on-node}, spec: {hostPID: true}}]
  - [serviceaccounts, {metadata: {name: interlock-task-a}}]
  - [rolebindings.rbac.authorization.k8s.io, {metadata: {name: own}, subjects: [{kind: ServiceAccount, name: other, namespace: fence-own}]}]
