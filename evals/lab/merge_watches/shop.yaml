# Each document becomes the file KIND-NAME.yaml of a shop's folder.
apiVersion: v1
kind: ConfigMap
metadata:
  name: code
data:
  api.py: |
    import http.server, os, random, time
    cache = b"x" * (int(os.environ["CACHE_MB"]) << 20)
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            started_at = time.time()
            time.sleep(int(os.environ["BATCH_MS"]) / 1000 * random.uniform(0.8, 1.2))
            currency = random.choice(["EUR", "USD"])
            has_failed = currency not in os.environ["CURRENCIES"] or random.random() < 0.03
            status = 500 if has_failed else 200
            self.send_response_only(status)
            self.end_headers()
            duration = round((time.time() - started_at) * 1000)
            print(f"level=info msg=request method=GET path=/price currency={currency} status={status} duration_ms={duration}")
    http.server.ThreadingHTTPServer(("", 8000), Handler).serve_forever()
  web.py: |
    import http.client, time
    while True:
        time.sleep(0.7)
        try:
            connection = http.client.HTTPConnection("api", 80, timeout=5)
            connection.request("GET", "/price")
            print(f"level=info msg=request method=GET path=/cart status={connection.getresponse().status}")
        except OSError as error:
            print(f'level=error msg="cannot connect to api:80: {error}"')
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
spec:
  replicas: 1
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: api
          image: registry.example.com/library/python:3.11
          command: [python3, -u, /code/api.py]
          env:
            - name: CACHE_MB
              value: "40"
            - name: BATCH_MS
              value: "20"
            - name: CURRENCIES
              value: EUR,USD
          ports: [{containerPort: 8000}]
          readinessProbe: {tcpSocket: {port: 8000}, periodSeconds: 5}
          resources:
            limits:
              memory: 128Mi
          volumeMounts: [{name: code, mountPath: /code}]
      volumes: [{name: code, configMap: {name: code}}]
---
apiVersion: v1
kind: Service
metadata:
  name: api
spec:
  selector: {app: api}
  ports:
    - port: 80
      targetPort: 8000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: registry.example.com/library/python:3.11
          command: [python3, -u, /code/web.py]
          volumeMounts: [{name: code, mountPath: /code}]
      volumes: [{name: code, configMap: {name: code}}]
