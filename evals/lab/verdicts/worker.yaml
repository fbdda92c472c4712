# A worker answers five requests a second. While MODE or the file /tmp/stuck stops it, they fail and its backlog grows.
apiVersion: apps/v1
kind: Deployment
metadata: {name: "@NAME@"}
spec:
  selector: {matchLabels: {app: "@NAME@"}}
  template:
    metadata: {labels: {app: "@NAME@"}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          image: registry.example.com/library/prometheus:2.34
          env: [{name: MODE, value: good}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          command:
            - sh
            - -c
            - |
              httpd -p 8080 -h /tmp
              waiting=1 served=0 failed=0 last=$(date +%s)
              while :; do
                now=$(date +%s)
                requests=$((5 * (now - last))) last=$now
                if [ $MODE = bad ] || [ -e /tmp/stuck ]; then
                  stuck=1 waiting=$((waiting + 60)) failed=$((failed + requests))
                else
                  stuck=0 waiting=$((waiting / 4 + 1)) served=$((served + requests))
                fi
                printf 'jobs_waiting %d\nrequests_total{code="200"} %d\nrequests_total{code="500"} %d\n' \
                  $waiting $served $failed > /tmp/next
                mv /tmp/next /tmp/metrics
                echo "level=info waiting=$waiting stuck=$stuck"
                sleep 4
              done
