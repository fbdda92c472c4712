apiVersion: v1
kind: Secret
metadata: {name: mariadb}
stringData: {password: first-test-password}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: mariadb, labels: {app: mariadb}}
spec:
  serviceName: mariadb
  selector: {matchLabels: {app: mariadb}}
  template:
    metadata: {labels: {app: mariadb}}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
      containers:
        - name: mariadb
          image: registry.example.com/library/mariadb:10.11
          command:
            - sh
            - -ec
            - |
              small="--datadir=/data/db --innodb-log-file-size=4M --innodb-buffer-pool-size=16M --innodb-use-native-aio=0"
              if [ ! -d /data/db/mysql ]; then
                mkdir -p /data/db
                { printf '%s\n' 'CREATE DATABASE mysql;' 'USE mysql;' 'SET @auth_root_socket=NULL;'
                  cat /usr/share/mysql/mysql_system_tables.sql /usr/share/mysql/mysql_system_tables_data.sql
                  echo "FLUSH PRIVILEGES;"
                  echo "CREATE DATABASE lockers;"
                  echo "CREATE TABLE lockers.parcels (id serial, door int);"
                  echo "CREATE USER lockers IDENTIFIED BY '$(cat /secret/password)';"
                  echo "GRANT SELECT, INSERT ON lockers.* TO lockers;"
                } | mariadbd $small --bootstrap --log-warnings=0
              fi
              exec mariadbd $small --socket=/tmp/mysql.sock --skip-name-resolve "$@"
            - mariadbd
          ports: [{name: mysql, containerPort: 3306}]
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 384Mi}}
          readinessProbe: {tcpSocket: {port: 3306}, initialDelaySeconds: 5, periodSeconds: 20, timeoutSeconds: 10}
          volumeMounts: [{name: data, mountPath: /data}, {name: secret, mountPath: /secret}]
      volumes: [{name: secret, secret: {secretName: mariadb}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: mariadb}
spec: {selector: {app: mariadb}, ports: [{port: 3306}]}
