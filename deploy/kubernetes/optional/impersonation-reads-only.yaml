# For clusters with `impersonate: true` on servers with constrained impersonation (KEP-5284, beta in Kubernetes 1.36): people
# are named as they are, and the API server lets the chat act for them in reads alone, whatever else they may do. Not
# together with impersonation.yaml, whose verb would lift the limit. Where the feature is off this grants nothing.
# The kinds are those of reads.yaml; a test compares them. Each group that people's tokens carry has to be listed.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: interlock-impersonates-reads
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [users]
    resourceNames: ["ana@example.org", "bo@example.org"]
    verbs: ["impersonate:user-info"]
  - apiGroups: [authentication.k8s.io]
    resources: [groups]
    resourceNames: [sre]
    verbs: ["impersonate:user-info"]
  - nonResourceURLs: [/api, /api/*, /apis, /apis/*, /version, /openapi, /openapi/*, /healthz, /livez, /readyz]
    verbs: ["impersonate-on:user-info:get"]
  - apiGroups: [""]
    resources:
      - configmaps
      - endpoints
      - events
      - limitranges
      - namespaces
      - nodes
      - persistentvolumeclaims
      - persistentvolumes
      - pods
      - pods/log
      - replicationcontrollers
      - resourcequotas
      - serviceaccounts
      - services
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [apps]
    resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses, ingresses, networkpolicies]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, volumeattachments]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [metrics.k8s.io]
    resources: [nodes, pods]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list"]
  - apiGroups: [argoproj.io]
    resources: [applications, applicationsets, workflows]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [kustomize.toolkit.fluxcd.io]
    resources: [kustomizations]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [helm.toolkit.fluxcd.io]
    resources: [helmreleases]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [source.toolkit.fluxcd.io]
    resources: [gitrepositories, helmrepositories, ocirepositories]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [source.extensions.fluxcd.io]
    resources: [artifactgenerators]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [autoscaling.k8s.io]
    resources: [verticalpodautoscalers]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [cert-manager.io]
    resources: [certificaterequests, certificates]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [aquasecurity.github.io]
    resources: [vulnerabilityreports]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [security.istio.io]
    resources: [authorizationpolicies, peerauthentications]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [networking.istio.io]
    resources: [destinationrules, sidecars]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [policy.linkerd.io]
    resources: [authorizationpolicies, meshtlsauthentications, serverauthorizations, servers]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [external-secrets.io]
    resources: [externalsecrets]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways, httproutes]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [serving.kserve.io]
    resources: [inferenceservices]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [ray.io]
    resources: [rayjobs, rayservices]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [trainer.kubeflow.org]
    resources: [trainjobs]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:watch"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: interlock-chat-impersonates-reads
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: interlock-impersonates-reads}
subjects: [{kind: ServiceAccount, name: interlock-chat, namespace: interlock}]
