# A worker starts with a backlog and works it off, unless MODE or the file /tmp/stuck stops it.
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
              [ $MODE = crash ] && exit 1
              httpd -p 8080 -h /tmp
              waiting=200 failed=0
              while :; do
                if [ $MODE = bad ] || [ -e /tmp/stuck ]; then
                  waiting=$((waiting + 20)) failed=$((failed + 20))
                else
                  waiting=$((waiting / 2 + 1))
                fi
                printf 'jobs_waiting %d\njobs_failed_total %d\n' $waiting $failed > /tmp/metrics
                echo "level=info msg=polled"
                sleep 4
              done
