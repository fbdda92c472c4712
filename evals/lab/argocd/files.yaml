# `chart` is published at the versions 1.0.0, 1.1.0 and 2.0.0. `base` is a public Git repository with the tag v1.
# In `repository`, $REPOSITORY, $CHARTS and $BASE stand for their addresses. No workload has a pod.
chart:
  Chart.yaml: |
    {apiVersion: v2, name: site, version: $VERSION, appVersion: "$VERSION"}
  values.yaml: |
    greeting: hello
    port: 80
    extra: {keep: "1", drop: "2"}
    settings: {}
    global: {}
  templates/_names.tpl: |
    {{- define "site.labels" -}}
    app.kubernetes.io/name: {{ .Chart.Name }}
    app.kubernetes.io/instance: {{ .Release.Name }}
    {{- end }}
  templates/settings.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .Release.Name }}-{{ .Chart.Name }}
      labels: {helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}}
    data:
      greeting: {{ .Values.greeting | quote }}
      namespace: {{ .Release.Namespace }}
      region: {{ .Values.global.region | default "none" | quote }}
      extra: {{ toJson .Values.extra | quote }}
      settings: {{ toYaml .Values.settings | quote }}
  templates/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: {{ .Release.Name }}-{{ .Chart.Name }}
    spec:
      replicas: 0
      selector:
        matchLabels: {{- include "site.labels" . | nindent 6 }}
      template:
        metadata:
          labels: {{- include "site.labels" . | nindent 8 }}
          annotations:
            checksum/settings: {{ include (print $.Template.BasePath "/settings.yaml") . | sha256sum }}
        spec:
          containers:
            - {name: web, image: "registry.example.com/site:{{ .Chart.AppVersion }}"}
    {{- if .Capabilities.APIVersions.Has "policy/v1" }}
    ---
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata:
      name: {{ .Release.Name }}-{{ .Chart.Name }}
    spec:
      maxUnavailable: 1
      selector:
        matchLabels: {{- include "site.labels" . | nindent 6 }}
    {{- end }}
  templates/service.yaml: |
    apiVersion: v1
    kind: Service
    metadata:
      name: {{ .Release.Name }}-{{ .Chart.Name }}
    spec:
      selector: {{- include "site.labels" . | nindent 4 }}
      ports: [{name: http, port: {{ .Values.port }}}]
base:
  worker/kustomization.yaml: |
    resources: [worker.yaml]
  worker/worker.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: worker}
    spec:
      replicas: 0
      selector: {matchLabels: {app: worker}}
      template:
        metadata: {labels: {app: worker}}
        spec:
          containers: [{name: worker, image: "registry.example.com/worker:1"}]
repository:
  argo/remote-chart.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: remote-chart, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-remote-chart}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source:
        repoURL: $CHARTS
        chart: site
        targetRevision: 1.0.0
        helm:
          releaseName: shop
          values: "greeting: ignored"
          valuesObject: {greeting: hi, extra: {drop: null}, settings: {big: 12000000, ratio: 0.5}}
          parameters: [{name: port, value: "8080"}, {name: settings.code, value: "007", forceString: true}]
  argo/version-range.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: version-range, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-version-range}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source: {repoURL: $CHARTS, chart: site, targetRevision: 1.x}
  argo/two-sources.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: two-sources, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-two-sources}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      sources:
        - repoURL: $CHARTS
          chart: site
          targetRevision: 2.0.0
          helm:
            ignoreMissingValueFiles: true
            valueFiles: [$values/sites/common.yaml, $values/sites/absent.yaml, $values/sites/north.yaml]
        - {repoURL: $REPOSITORY, targetRevision: main, ref: values}
  sites/common.yaml: |
    {greeting: common, port: 81, settings: {list: [a, b], switch: yes}}
  sites/north.yaml: |
    {greeting: north, settings: {list: [c]}}
  argo/dependencies.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: dependencies, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-dependencies}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source: {repoURL: $REPOSITORY, targetRevision: main, path: charts/umbrella}
  charts/umbrella/Chart.yaml: |
    apiVersion: v2
    name: umbrella
    version: 1.0.0
    dependencies:
      - {name: site, alias: front, version: ~1.1.0, repository: $CHARTS}
      - {name: site, alias: back, version: ~1.1.0, repository: $CHARTS, condition: back.enabled}
  charts/umbrella/values.yaml: |
    {global: {region: north}, front: {port: 82}, back: {enabled: false}}
  argo/packed.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: packed, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-packed}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source: {repoURL: $REPOSITORY, targetRevision: main, path: charts/packed}
  charts/packed/Chart.yaml: |
    {apiVersion: v2, name: packed, version: 1.0.0, dependencies: [{name: site, version: 1.0.0}]}
  charts/packed/values.yaml: |
    site: {greeting: packed}
  argo/inflated.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: inflated, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-inflated}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source: {repoURL: $REPOSITORY, targetRevision: main, path: overlays/inflated}
  overlays/inflated/kustomization.yaml: |
    helmCharts:
      - name: site
        repo: $CHARTS
        version: 1.1.0
        releaseName: inflated
        namespace: equal-inflated
        valuesFile: values.yaml
        valuesInline: {port: 83}
    patches:
      - target: {kind: Service}
        patch: '[{"op": "add", "path": "/spec/sessionAffinity", "value": "ClientIP"}]'
  overlays/inflated/values.yaml: |
    {greeting: inflated, port: 1}
  argo/remote-base.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: remote-base, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-remote-base}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source:
        repoURL: $REPOSITORY
        targetRevision: main
        path: overlays/remote
        kustomize: {namePrefix: north-, images: ["registry.example.com/worker:3"], commonAnnotations: {team: shop}}
  overlays/remote/kustomization.yaml: |
    resources: ["$BASE//worker?ref=v1"]
    configMapGenerator: [{name: options, literals: [MODE=fast]}]
  argo/other-repository.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: other-repository, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-other-repository}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source: {repoURL: $BASE, targetRevision: v1, path: worker}
  argo/directory.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: directory, namespace: argocd}
    spec:
      project: default
      destination: {server: "https://kubernetes.default.svc", namespace: equal-directory}
      syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
      source:
        repoURL: $REPOSITORY
        targetRevision: main
        path: plain
        directory: {recurse: true, exclude: "drafts/*"}
  plain/a.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: first}
    data: {size: "1"}
  plain/deep/b.yml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: second}
    data: {size: "1"}
  plain/drafts/c.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: third}
    data: {size: "1"}
  argo/teams.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: teams, namespace: argocd}
    spec:
      goTemplate: true
      goTemplateOptions: [missingkey=error]
      generators:
        - matrix:
            generators:
              - git: {repoURL: $REPOSITORY, revision: main, files: [{path: "teams/*/team.yaml"}]}
              - clusters: {values: {tier: gold}}
      template:
        metadata: {name: "{{ .path.basenameNormalized }}"}
        spec:
          project: default
          destination: {server: "{{ .server }}", namespace: "equal-{{ .path.basenameNormalized }}"}
          syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
          source:
            repoURL: $CHARTS
            chart: site
            targetRevision: '{{ dig "version" "1.0.0" . }}'
            helm:
              valuesObject: {greeting: "{{ .greeting | upper }} from {{ .name }}, {{ .values.tier }}"}
      templatePatch: |
        {{- if hasKey . "port" }}
        spec: {source: {helm: {valuesObject: {port: {{ .port }}}}}}
        {{- end }}
  teams/Risk_Team/team.yaml: |
    {greeting: risk, version: 2.0.0, port: 84}
  teams/till/team.yaml: |
    {greeting: till}
  argo/queues.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: queues, namespace: argocd}
    spec:
      generators:
        - merge:
            mergeKeys: [queue]
            generators:
              - list: {elements: [{queue: orders, tag: "4"}, {queue: mails, tag: "4"}]}
              - list: {elements: [{queue: mails, tag: "5"}]}
      template:
        metadata: {name: "{{queue}}"}
        spec:
          project: default
          destination: {server: "https://kubernetes.default.svc", namespace: "equal-{{queue}}"}
          syncPolicy: {automated: {}, syncOptions: [CreateNamespace=true]}
          source:
            repoURL: $REPOSITORY
            targetRevision: main
            path: overlays/remote
            kustomize: {nameSuffix: "-{{queue}}", images: ["registry.example.com/worker:{{tag}}"]}
