# The objects of the generated cluster. "@name@" stands for a text, and "#name#" for a JSON value.
# `manager` owns the metadata and `managed`, which is by default the body without its status.
pod:
  resource: pods
  manager: kube-controller-manager
  metadata: &metadata
    generateName: '@owner@-'
    labels: &labels_2 {app: '@app@', app.kubernetes.io/name: '@app@', app.kubernetes.io/part-of: '@namespace@', team: '@team@', pod-template-hash: '@hash@'}
    annotations: &annotations {kubectl.kubernetes.io/default-container: app, prometheus.io/scrape: 'true', prometheus.io/port: '15020', prometheus.io/path: /stats/prometheus, sidecar.istio.io/status: '{"containers":["istio-proxy"],"volumes":["workload-socket","credential-socket","workload-certs","istio-envoy","istio-data"],"imagePullSecrets":null,"revision":"default"}'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: '@owner@', uid: '@owner_uid@', controller: true, blockOwnerDeletion: true}
  managed: &managed
    spec: &spec_2
      containers:
      - name: app
        image: '@image@'
        ports:
        - {name: http, containerPort: 8080, protocol: TCP}
        envFrom:
        - configMapRef: {name: '@app@'}
        env: &env
        - name: POD_NAME
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: metadata.name}
        - {name: SERVICE_NAME, value: '@app@'}
        - {name: LOG_LEVEL, value: info}
        - {name: UPSTREAM_URL, value: 'http://@peer@.svc.cluster.local:8080'}
        - name: DB_PASSWORD
          valueFrom:
            secretKeyRef: {name: '@app@', key: password}
        - {name: OTEL_RESOURCE_ATTRIBUTES, value: 'service.namespace=@namespace@,team=@team@'}
        resources:
          limits: {memory: '@memory@'}
          requests: {cpu: 100m, memory: 128Mi}
        livenessProbe: &livenessProbe
          httpGet: {path: /live, port: http, scheme: HTTP}
          initialDelaySeconds: 5
          timeoutSeconds: 3
          periodSeconds: 10
          successThreshold: 1
          failureThreshold: 3
        readinessProbe: &readinessProbe
          httpGet: {path: /ready, port: http, scheme: HTTP}
          initialDelaySeconds: 5
          timeoutSeconds: 3
          periodSeconds: 10
          successThreshold: 1
          failureThreshold: 3
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        imagePullPolicy: IfNotPresent
        securityContext: &securityContext
          capabilities:
            drop: [ALL]
          runAsUser: 1337
          runAsNonRoot: true
          allowPrivilegeEscalation: false
      restartPolicy: Always
      terminationGracePeriodSeconds: 30
      dnsPolicy: ClusterFirst
      securityContext: {}
      schedulerName: default-scheduler
  body: &body
    spec: &spec
      containers:
      - name: app
        image: '@image@'
        ports:
        - {name: http, containerPort: 8080, protocol: TCP}
        envFrom:
        - configMapRef: {name: '@app@'}
        env: *env
        resources:
          limits: {memory: '@memory@'}
          requests: {cpu: 100m, memory: 128Mi}
        livenessProbe: *livenessProbe
        readinessProbe: *readinessProbe
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        imagePullPolicy: IfNotPresent
        securityContext: *securityContext
        volumeMounts: &volumeMounts
        - &volumeMounts_kube_api_access__tail {name: kube-api-access-@suffix@, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      - name: istio-proxy
        image: registry.example.com/istio/proxyv2:1.24.2
        args: [proxy, sidecar, --domain, $(POD_NAMESPACE).svc.cluster.local, --proxyLogLevel=warning]
        ports:
        - {name: http-envoy-prom, containerPort: 15090, protocol: TCP}
        env:
        - {name: PILOT_CERT_PROVIDER, value: istiod}
        - name: POD_NAME
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: metadata.name}
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}
        - name: INSTANCE_IP
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: status.podIP}
        - name: SERVICE_ACCOUNT
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: spec.serviceAccountName}
        - name: HOST_IP
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: status.hostIP}
        - {name: PROXY_CONFIG, value: '{}'}
        - {name: ISTIO_META_APP_CONTAINERS, value: app}
        - {name: ISTIO_META_CLUSTER_ID, value: Kubernetes}
        - name: ISTIO_META_NODE_NAME
          valueFrom:
            fieldRef: {apiVersion: v1, fieldPath: spec.nodeName}
        - {name: ISTIO_META_WORKLOAD_NAME, value: '@app@'}
        - {name: TRUST_DOMAIN, value: cluster.local}
        resources:
          limits: {cpu: '2', memory: 1Gi}
          requests: {cpu: 100m, memory: 128Mi}
        readinessProbe:
          httpGet: {path: /healthz/ready, port: 15021, scheme: HTTP}
          initialDelaySeconds: 5
          timeoutSeconds: 3
          periodSeconds: 10
          successThreshold: 1
          failureThreshold: 3
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        imagePullPolicy: IfNotPresent
        securityContext: *securityContext
        volumeMounts: &volumeMounts_2
        - {name: workload-socket, mountPath: /var/run/workload-socket}
        - {name: credential-socket, mountPath: /var/run/credential-socket}
        - {name: workload-certs, mountPath: /var/run/workload-certs}
        - {name: istio-envoy, mountPath: /var/run/istio-envoy}
        - {name: istio-data, mountPath: /var/run/istio-data}
        - *volumeMounts_kube_api_access__tail
      restartPolicy: Always
      terminationGracePeriodSeconds: 30
      dnsPolicy: ClusterFirst
      securityContext: {}
      schedulerName: default-scheduler
      volumes:
      - name: workload-socket
        emptyDir: {}
      - name: credential-socket
        emptyDir: {}
      - name: workload-certs
        emptyDir: {}
      - name: istio-envoy
        emptyDir: {}
      - name: istio-data
        emptyDir: {}
      - name: kube-api-access-@suffix@
        projected:
          sources:
          - serviceAccountToken: {expirationSeconds: 3607, path: token}
          - configMap:
              name: kube-root-ca.crt
              items:
              - {key: ca.crt, path: ca.crt}
          - downwardAPI:
              items:
              - path: namespace
                fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}
          defaultMode: 420
      serviceAccountName: default
      nodeName: '@node@'
      priority: 0
      enableServiceLinks: true
      preemptionPolicy: PreemptLowerPriority
      tolerations:
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 300}
    status:
      phase: Running
      conditions:
      - &conditions_PodReadyToStartContainers {type: PodReadyToStartContainers, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: Initialized, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: Ready, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: ContainersReady, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: PodScheduled, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      hostIP: '@host_ip@'
      hostIPs:
      - {ip: '@host_ip@'}
      podIP: '@ip@'
      podIPs:
      - {ip: '@ip@'}
      startTime: '@written_at@'
      containerStatuses:
      - name: app
        state:
          running: {startedAt: '@written_at@'}
        lastState: {}
        ready: true
        restartCount: 0
        image: '@image@'
        imageID: '@image@@sha256:@image_digest@'
        containerID: containerd://@container_id@61
        started: true
        allocatedResources: {cpu: 100m, memory: 128Mi}
        resources:
          limits: {memory: '@memory@'}
          requests: {cpu: 100m, memory: 128Mi}
        volumeMounts: *volumeMounts
      - &containerStatuses_istio_proxy
        name: istio-proxy
        state:
          running: {startedAt: '@written_at@'}
        lastState: {}
        ready: true
        restartCount: 0
        image: registry.example.com/istio/proxyv2:1.24.2
        imageID: registry.example.com/istio/proxyv2@sha256:@image_digest@
        containerID: containerd://@container_id@69
        started: true
        allocatedResources: {cpu: 100m, memory: 128Mi}
        resources:
          limits: {cpu: '2', memory: 1Gi}
          requests: {cpu: 100m, memory: 128Mi}
        volumeMounts: *volumeMounts_2
      qosClass: Burstable
broken_pod:
  resource: pods
  manager: kube-controller-manager
  metadata: *metadata
  managed: *managed
  body:
    spec: *spec
    status:
      phase: Running
      conditions:
      - *conditions_PodReadyToStartContainers
      - {type: Initialized, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: Ready, status: 'False', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: ContainersReady, status: 'False', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      - {type: PodScheduled, status: 'True', lastProbeTime: null, lastTransitionTime: '@written_at@'}
      hostIP: '@host_ip@'
      hostIPs:
      - {ip: '@host_ip@'}
      podIP: '@ip@'
      podIPs:
      - {ip: '@ip@'}
      startTime: '@written_at@'
      containerStatuses:
      - name: app
        state:
          waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container=app pod=@name@_@namespace@(@uid@)}
        lastState:
          terminated: {exitCode: 137, reason: OOMKilled, startedAt: '@130_seconds_ago@', finishedAt: '@120_seconds_ago@', containerID: 'containerd://@container_id@'}
        ready: false
        restartCount: 8
        image: '@image@'
        imageID: '@image@@sha256:@image_digest@'
        containerID: containerd://@container_id@61
        started: false
        allocatedResources: {cpu: 100m, memory: 128Mi}
        resources:
          limits: {memory: '@memory@'}
          requests: {cpu: 100m, memory: 128Mi}
        volumeMounts: *volumeMounts
      - *containerStatuses_istio_proxy
      qosClass: Burstable
daemon_pod:
  resource: pods
  manager: kube-controller-manager
  metadata:
    generateName: '@owner@-'
    labels: &labels {app: '@app@', app.kubernetes.io/name: '@app@', app.kubernetes.io/part-of: '@namespace@', team: '@team@'}
    annotations: *annotations
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: '@owner@', uid: '@owner_uid@', controller: true, blockOwnerDeletion: true}
  managed: *managed
  body: *body
deployment:
  resource: deployments
  manager: kubectl-client-side-apply
  metadata: &metadata_2
    generation: 11
    labels: *labels
    annotations: {deployment.kubernetes.io/revision: '11', kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"@app@","namespace":"@namespace@"},"spec":{"selector":{"matchLabels":{"app":"@app@"}},"template":{"metadata":{"labels":{"app":"@app@","app.kubernetes.io/name":"@app@","app.kubernetes.io/part-of":"@namespace@","team":"@team@"}},"spec":{"containers":[{"name":"app","image":"@image@","ports":[{"name":"http","containerPort":8080,"protocol":"TCP"}],"envFrom":[{"configMapRef":{"name":"@app@"}}],"env":[{"name":"POD_NAME","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.name"}}},{"name":"SERVICE_NAME","value":"@app@"},{"name":"LOG_LEVEL","value":"info"},{"name":"UPSTREAM_URL","value":"http://@peer@.svc.cluster.local:8080"},{"name":"DB_PASSWORD","valueFrom":{"secretKeyRef":{"name":"@app@","key":"password"}}},{"name":"OTEL_RESOURCE_ATTRIBUTES","value":"service.namespace=@namespace@,team=@team@"}],"resources":{"limits":{"memory":"@memory@"},"requests":{"cpu":"100m","memory":"128Mi"}},"livenessProbe":{"httpGet":{"path":"/live","port":"http","scheme":"HTTP"},"initialDelaySeconds":5,"timeoutSeconds":3,"periodSeconds":10,"successThreshold":1,"failureThreshold":3},"readinessProbe":{"httpGet":{"path":"/ready","port":"http","scheme":"HTTP"},"initialDelaySeconds":5,"timeoutSeconds":3,"periodSeconds":10,"successThreshold":1,"failureThreshold":3},"terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File","imagePullPolicy":"IfNotPresent","securityContext":{"capabilities":{"drop":["ALL"]},"runAsUser":1337,"runAsNonRoot":true,"allowPrivilegeEscalation":false}}],"restartPolicy":"Always","terminationGracePeriodSeconds":30,"dnsPolicy":"ClusterFirst","securityContext":{},"schedulerName":"default-scheduler"}}}}'}
  body:
    spec: &spec_3
      replicas: '#replicas#'
      selector:
        matchLabels: {app: '@app@'}
      template: &template
        metadata: &metadata_3
          labels: *labels
        spec: *spec_2
      strategy:
        type: RollingUpdate
        rollingUpdate: {maxUnavailable: 25%, maxSurge: 25%}
      revisionHistoryLimit: 10
      progressDeadlineSeconds: 600
    status:
      observedGeneration: 11
      replicas: '#replicas#'
      updatedReplicas: '#replicas#'
      readyReplicas: '#replicas#'
      availableReplicas: '#replicas#'
      conditions:
      - {type: Available, status: 'True', reason: MinimumReplicasAvailable, message: Deployment has minimum availability., lastUpdateTime: '@written_at@', lastTransitionTime: '@written_at@'}
      - &conditions_Progressing {type: Progressing, status: 'True', reason: NewReplicaSetAvailable, message: ReplicaSet "@app@-@hash@" has successfully progressed., lastUpdateTime: '@written_at@', lastTransitionTime: '@written_at@'}
broken_deployment:
  resource: deployments
  manager: kubectl-client-side-apply
  metadata: *metadata_2
  body:
    spec: *spec_3
    status:
      observedGeneration: 11
      replicas: '#replicas#'
      updatedReplicas: '#replicas#'
      unavailableReplicas: '#replicas#'
      conditions:
      - {type: Available, status: 'False', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability., lastUpdateTime: '@written_at@', lastTransitionTime: '@written_at@'}
      - *conditions_Progressing
replicaset:
  resource: replicasets
  manager: kube-controller-manager
  metadata:
    generation: 2
    labels: *labels_2
    annotations: {deployment.kubernetes.io/revision: '@revision@'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: '@app@', uid: '@owner_uid@', controller: true, blockOwnerDeletion: true}
  body:
    spec:
      replicas: '#replicas#'
      selector:
        matchLabels: {app: '@app@', pod-template-hash: '@hash@'}
      template:
        metadata:
          labels: *labels_2
        spec: *spec_2
    status: {replicas: '#replicas#', readyReplicas: '#ready_replicas#', availableReplicas: '#ready_replicas#', observedGeneration: 2}
daemonset:
  resource: daemonsets
  manager: helm
  metadata:
    generation: 1
    labels: *labels
  body:
    spec:
      selector:
        matchLabels: {app: '@app@'}
      template: *template
    status: {observedGeneration: 1, numberMisscheduled: 0, currentNumberScheduled: '#replicas#', desiredNumberScheduled: '#replicas#', numberReady: '#replicas#', updatedNumberScheduled: '#replicas#', numberAvailable: '#replicas#'}
service:
  resource: services
  manager: kubectl-client-side-apply
  metadata: *metadata_3
  body:
    spec:
      type: ClusterIP
      clusterIP: '@ip@'
      selector: {app: '@app@'}
      ports:
      - {name: http, port: 8080, protocol: TCP, targetPort: http}
    status:
      loadBalancer: {}
endpoints:
  resource: endpoints
  manager: kube-controller-manager
  metadata: *metadata_3
  body: {subsets: '#subsets#'}
endpointslice:
  resource: endpointslices
  manager: kube-controller-manager
  metadata:
    labels: {kubernetes.io/service-name: '@app@'}
  body:
    addressType: IPv4
    endpoints: '#endpoints#'
    ports:
    - {name: http, port: 8080, protocol: TCP}
configmap:
  resource: configmaps
  manager: kubectl-client-side-apply
  metadata: {}
  body:
    data: {OPTION_0: '@app@-value-0', OPTION_1: '@app@-value-1', OPTION_2: '@app@-value-2', OPTION_3: '@app@-value-3', OPTION_4: '@app@-value-4', OPTION_5: '@app@-value-5', OPTION_6: '@app@-value-6', OPTION_7: '@app@-value-7', OPTION_8: '@app@-value-8', OPTION_9: '@app@-value-9', OPTION_10: '@app@-value-10', OPTION_11: '@app@-value-11'}
root_certificate:
  resource: configmaps
  manager: kube-controller-manager
  metadata: {}
  body:
    data: {ca.crt: 'placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder placeholder '}
serviceaccount:
  resource: serviceaccounts
  manager: kube-controller-manager
  metadata: {}
  body:
    secrets: []
secret:
  resource: secrets
  manager: kubectl-client-side-apply
  metadata: {}
  body:
    type: Opaque
    data: {password: bm90LWEtc2VjcmV0}
namespace:
  resource: namespaces
  manager: kubectl-create
  metadata:
    labels: {kubernetes.io/metadata.name: '@name@'}
  body:
    spec:
      finalizers: [kubernetes]
    status: {phase: Active}
event:
  resource: events
  manager: kubelet
  metadata: {}
  body:
    involvedObject: {kind: Pod, namespace: '@namespace@', name: '@pod@', uid: '@pod_uid@', apiVersion: v1, fieldPath: 'spec.containers{app}'}
    reason: '@reason@'
    message: '@message@'
    source: {component: kubelet, host: '@node@'}
    firstTimestamp: '@created_at@'
    lastTimestamp: '@written_at@'
    count: '#count#'
    type: '@type@'
    reportingComponent: kubelet
    reportingInstance: '@node@'
node:
  resource: nodes
  manager: kubelet
  metadata:
    labels: {kubernetes.io/hostname: '@name@', kubernetes.io/arch: amd64, kubernetes.io/os: linux}
  body:
    spec: {podCIDR: 10.244.0.0/24}
    status:
      capacity: {cpu: '32', memory: 128Gi, pods: '110', ephemeral-storage: 250Gi}
      allocatable: {cpu: '32', memory: 128Gi, pods: '110', ephemeral-storage: 250Gi}
      addresses:
      - {type: InternalIP, address: '@ip@'}
      conditions:
      - {type: MemoryPressure, status: 'False', lastHeartbeatTime: '@30_seconds_ago@', lastTransitionTime: '@written_at@', reason: KubeletMemoryPressure}
      - {type: DiskPressure, status: 'False', lastHeartbeatTime: '@30_seconds_ago@', lastTransitionTime: '@written_at@', reason: KubeletDiskPressure}
      - {type: PIDPressure, status: 'False', lastHeartbeatTime: '@30_seconds_ago@', lastTransitionTime: '@written_at@', reason: KubeletPIDPressure}
      - {type: Ready, status: 'True', lastHeartbeatTime: '@30_seconds_ago@', lastTransitionTime: '@written_at@', reason: KubeletReady}
      nodeInfo: {kubeletVersion: v1.34.3, architecture: amd64, operatingSystem: linux}
      images:
      - names: ['registry.example.com/apps/image-0:1.0.0']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-1:1.0.1']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-2:1.0.2']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-3:1.0.3']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-4:1.0.4']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-5:1.0.5']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-6:1.0.6']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-7:1.0.7']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-8:1.0.8']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-9:1.0.9']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-10:1.0.10']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-11:1.0.11']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-12:1.0.12']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-13:1.0.13']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-14:1.0.14']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-15:1.0.15']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-16:1.0.16']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-17:1.0.17']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-18:1.0.18']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-19:1.0.19']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-20:1.0.20']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-21:1.0.21']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-22:1.0.22']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-23:1.0.23']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-24:1.0.24']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-25:1.0.25']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-26:1.0.26']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-27:1.0.27']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-28:1.0.28']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-29:1.0.29']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-30:1.0.30']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-31:1.0.31']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-32:1.0.32']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-33:1.0.33']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-34:1.0.34']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-35:1.0.35']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-36:1.0.36']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-37:1.0.37']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-38:1.0.38']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-39:1.0.39']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-40:1.0.40']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-41:1.0.41']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-42:1.0.42']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-43:1.0.43']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-44:1.0.44']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-45:1.0.45']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-46:1.0.46']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-47:1.0.47']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-48:1.0.48']
        sizeBytes: 91147208
      - names: ['registry.example.com/apps/image-49:1.0.49']
        sizeBytes: 91147208
