# The company's PostgreSQL, with TLS and a volume. The lab's DNS calls it db.example.com.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres}
spec:
  serviceName: postgres
  selector: {matchLabels: {app: postgres}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: postgres
          image: registry.example.com/library/postgres:15
          command: [sh, -ec]
          args:
            - |
              if [ ! -d "$PGDATA" ]; then
                initdb --no-sync --no-instructions -E UTF8 --locale=C --auth-local=trust --auth-host=reject > /dev/null
                echo 'hostssl all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
              fi
              chmod 700 "$PGDATA"
              exec postgres -h 0.0.0.0 -k /tmp -c jit=off -c ssl=on -c ssl_cert_file=/tls/tls.crt -c ssl_key_file=/tls/tls.key
          env: [{name: PGDATA, value: /data/pg}, {name: PGHOST, value: /tmp}]
          # Without a request, busy neighbours starve it, and a connection takes longer than Interlock's 5 seconds.
          resources: {requests: {cpu: 500m, memory: 128Mi}}
          readinessProbe: {exec: {command: [pg_isready]}, periodSeconds: 3, timeoutSeconds: 5}
          lifecycle: {preStop: {exec: {command: [pg_ctl, stop, --mode=fast]}}}
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: tls, defaultMode: 416}}] # 0640
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec: {clusterIP: 10.96.0.50, selector: {app: postgres}, ports: [{port: 5432}]}
