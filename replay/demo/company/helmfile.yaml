# After a merge, the pipeline runs: helmfile template | kubectl apply --field-manager=deploy-pipeline -f -
releases:
  - name: acquirer
    namespace: wisteria
    chart: ./charts/service
    values: [releases/wisteria/acquirer.yaml]
  - name: arcades-api
    namespace: wisteria
    chart: ./charts/service
    values: [releases/wisteria/arcades-api.yaml]
  - name: arcades-scoring
    namespace: wisteria
    chart: ./charts/service
    values: [releases/wisteria/arcades-scoring.yaml]
  - name: arcades-worker
    namespace: wisteria
    chart: ./charts/service
    values: [releases/wisteria/arcades-worker.yaml]
  - name: gateway
    namespace: wisteria
    chart: ./charts/service
    values: [releases/wisteria/gateway.yaml]
