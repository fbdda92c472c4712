# The checkout asks the price service every two seconds, and counts its errors for Prometheus.
apiVersion: v1
kind: ConfigMap
metadata: {name: prices}
data: {PRICE_LIST_MB: "60"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: code}
data:
  prices.py: |
    import os
    from http.server import BaseHTTPRequestHandler, HTTPServer
    print("INFO loading the price list")
    prices = b"p" * (int(os.environ["PRICE_LIST_MB"]) << 20)
    class Prices(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200); self.end_headers()
        def log_message(self, *_): pass
    print("INFO ready")
    HTTPServer(("", 8000), Prices).serve_forever()
  checkout.py: |
    import os, threading, time, urllib.request
    from http.server import BaseHTTPRequestHandler, HTTPServer
    errors = 0
    class Metrics(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200); self.end_headers(); self.wfile.write(b"checkout_errors_total %d\n" % errors)
        def log_message(self, *_): pass
    threading.Thread(target=HTTPServer(("", 8000), Metrics).serve_forever, daemon=True).start()
    while True:
        try:
            urllib.request.urlopen(os.environ["PRICES_URL"], timeout=2).close()
            print("INFO order placed")
        except OSError as error:
            errors += 1
            print(f"ERROR order failed: GET {os.environ['PRICES_URL']}: {getattr(error, 'reason', error)}")
        time.sleep(2)
---
apiVersion: v1
kind: Service
metadata: {name: prices}
spec: {selector: {app: prices}, ports: [{port: 8000}]}
---
apiVersion: v1
kind: Service
metadata: {name: checkout}
spec: {selector: {app: checkout}, ports: [{port: 8000}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout}
spec:
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: checkout
          image: registry.example.com/shop/app:1.4.0
          command: [python3, -u, /code/checkout.py]
          env: [{name: PRICES_URL, value: "http://prices:8000/"}]
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}
          readinessProbe: {tcpSocket: {port: 8000}, periodSeconds: 3}
          volumeMounts: [{name: code, mountPath: /code}]
      volumes: [{name: code, configMap: {name: code}}]
---
# The target of the changes that are requested before the upgrade.
apiVersion: apps/v1
kind: Deployment
metadata: {name: reports}
spec:
  selector: {matchLabels: {app: reports}}
  template:
    metadata: {labels: {app: reports}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - {name: reports, image: "registry.example.com/shop/app:1.4.0", command: [sleep, "86400"]}
