# The resources that the generated cluster serves. `columns` follow the column Name.
pods: {api_version: v1, kind: Pod, is_namespaced: true, short_names: [po], columns: [Ready, Status, Restarts, Age, IP, Node, Nominated Node, Readiness Gates]}
services: {api_version: v1, kind: Service, is_namespaced: true, short_names: [svc], columns: [Type, Cluster-IP, External-IP, Port(s), Age, Selector]}
endpoints: {api_version: v1, kind: Endpoints, is_namespaced: true, short_names: [ep], columns: [Endpoints, Age]}
configmaps: {api_version: v1, kind: ConfigMap, is_namespaced: true, short_names: [cm], columns: [Data, Age]}
secrets: {api_version: v1, kind: Secret, is_namespaced: true, short_names: [], columns: [Type, Data, Age]}
serviceaccounts: {api_version: v1, kind: ServiceAccount, is_namespaced: true, short_names: [sa], columns: [Secrets, Age]}
events: {api_version: v1, kind: Event, is_namespaced: true, short_names: [ev], columns: [Last Seen, Type, Reason, Object, Message]}
namespaces: {api_version: v1, kind: Namespace, is_namespaced: false, short_names: [ns], columns: [Status, Age]}
nodes: {api_version: v1, kind: Node, is_namespaced: false, short_names: ['no'], columns: [Status, Roles, Age, Version]}
deployments: {api_version: apps/v1, kind: Deployment, is_namespaced: true, short_names: [deploy], columns: [Ready, Up-to-date, Available, Age, Containers, Images, Selector]}
replicasets: {api_version: apps/v1, kind: ReplicaSet, is_namespaced: true, short_names: [rs], columns: [Desired, Current, Ready, Age, Containers, Images, Selector]}
daemonsets: {api_version: apps/v1, kind: DaemonSet, is_namespaced: true, short_names: [ds], columns: [Desired, Current, Ready, Up-to-date, Available, Node Selector, Age, Containers, Images, Selector]}
endpointslices: {api_version: discovery.k8s.io/v1, kind: EndpointSlice, is_namespaced: true, short_names: [], columns: [AddressType, Ports, Endpoints, Age]}
persistentvolumeclaims: {api_version: v1, kind: PersistentVolumeClaim, is_namespaced: true, short_names: [pvc], columns: [Age]}
persistentvolumes: {api_version: v1, kind: PersistentVolume, is_namespaced: false, short_names: [pv], columns: [Age]}
resourcequotas: {api_version: v1, kind: ResourceQuota, is_namespaced: true, short_names: [quota], columns: [Age]}
limitranges: {api_version: v1, kind: LimitRange, is_namespaced: true, short_names: [limits], columns: [Age]}
statefulsets: {api_version: apps/v1, kind: StatefulSet, is_namespaced: true, short_names: [sts], columns: [Age]}
controllerrevisions: {api_version: apps/v1, kind: ControllerRevision, is_namespaced: true, short_names: [], columns: [Age]}
jobs: {api_version: batch/v1, kind: Job, is_namespaced: true, short_names: [], columns: [Age]}
cronjobs: {api_version: batch/v1, kind: CronJob, is_namespaced: true, short_names: [cj], columns: [Age]}
horizontalpodautoscalers: {api_version: autoscaling/v2, kind: HorizontalPodAutoscaler, is_namespaced: true, short_names: [hpa], columns: [Age]}
ingresses: {api_version: networking.k8s.io/v1, kind: Ingress, is_namespaced: true, short_names: [ing], columns: [Age]}
ingressclasses: {api_version: networking.k8s.io/v1, kind: IngressClass, is_namespaced: false, short_names: [], columns: [Age]}
networkpolicies: {api_version: networking.k8s.io/v1, kind: NetworkPolicy, is_namespaced: true, short_names: [netpol], columns: [Age]}
poddisruptionbudgets: {api_version: policy/v1, kind: PodDisruptionBudget, is_namespaced: true, short_names: [pdb], columns: [Age]}
storageclasses: {api_version: storage.k8s.io/v1, kind: StorageClass, is_namespaced: false, short_names: [sc], columns: [Age]}
priorityclasses: {api_version: scheduling.k8s.io/v1, kind: PriorityClass, is_namespaced: false, short_names: [pc], columns: [Age]}
validatingwebhookconfigurations: {api_version: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, is_namespaced: false, short_names: [], columns: [Age]}
mutatingwebhookconfigurations: {api_version: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, is_namespaced: false, short_names: [], columns: [Age]}
customresourcedefinitions: {api_version: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, is_namespaced: false, short_names: [crd], columns: [Age]}
