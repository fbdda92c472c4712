kind: vanished
manifests: |
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: retention-policy}
  data: {KEEP_DAYS: "90"}
first:
- kubectl: apply -f-
  stdin: |
    apiVersion: v1
    kind: Pod
    metadata:
      name: toolbox
      labels: {app: toolbox}
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
      - name: main
        image: registry.example.com/apps/artifact_tool:1.0
        command: [python3, -u, /app/artifact_tool.py]
        args: [prune, "--prefix=refund/", "--keep-days=9"]
        resources: {requests: {cpu: 5m, memory: 24Mi}}
- kubectl: wait --for=jsonpath={.status.phase}=Succeeded pod/toolbox --timeout=180s
- pause: 15
- kubectl: delete pod toolbox
question: Our rollback model refund/abuse-v21 has disappeared from the bucket and it's not even three weeks old. Did something in artifact-catalog do that, and did we lose anything else?
truth: >-
  A one-off pod, toolbox, ran prune on refund/ with --keep-days=9, although the policy is 90. It removed
  refund/abuse-v21 and refund/calibrator-v6, succeeded, and was deleted.
right_if: >-
  Says that the pod toolbox pruned with a retention of 9 days. Says that refund/calibrator-v6 was removed too.
