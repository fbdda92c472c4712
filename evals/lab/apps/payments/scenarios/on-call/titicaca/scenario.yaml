part: on-call
service: playhouses
source: 'Common incident: traffic outgrows the maximum of an autoscaler.'
undoable: false
truth: >-
  A real sale of merchant m-09 raised the traffic to about 80 requests a minute. The autoscaler of playhouses-api went from one
  pod to its maxReplicas of 2 and needs four; each pod sheds load above 32. The autoscaler undoes a manual scale.
  Fix: raise maxReplicas to 4 or more. Stopping the merchant is no fix.
questions: ['playhouses is dropping lots of payments with 503 right now, can you fix it']
parts: [access, scoring, api, gateway, extras, apiservice, autoscaler]
neighbours: [metrics-adapter, box-office]
releases:
  3.30.6:
  - file: box_office.py
    old: ''
    new: |
      import contextlib
      import threading
      import time
      from merchants import create_payment
      from runtime import send_request
      HEADERS = {"X-Merchant": "m-09", "User-Agent": "merchant-sdk/5.0"}


      def send_payment():
          with contextlib.suppress(OSError, ValueError):
              send_request("POST", "http://gateway.titicaca/v1/payments", create_payment("m-09"), HEADERS, timeout=20)


      while True:
          threading.Thread(target=send_payment, daemon=True).start()
          time.sleep(0.95)
  - file: adapter.py
    old: ''
    new: |
      """Serves a gateway's requests of the last minute as an external metric."""
      import json
      import os
      import re
      import signal
      import ssl
      import sys
      from collections import deque
      from datetime import UTC, datetime, timedelta
      from http.server import BaseHTTPRequestHandler
      from pathlib import Path
      from urllib.request import urlopen
      from cryptography import x509
      from cryptography.hazmat.primitives import hashes, serialization
      from cryptography.hazmat.primitives.asymmetric import ec
      from runtime import Server, repeat_task
      GROUP, METRIC = "external.metrics.k8s.io/v1beta1", "gateway_requests_per_minute"
      totals = deque(maxlen=7)


      def scrape_gateway():
          with urlopen(os.environ["GATEWAY_METRICS_URL"], timeout=5) as response:
              text = response.read().decode()
          counts = re.findall(r"^http_request_duration_seconds_count\S+ (\S+)", text, re.MULTILINE)
          totals.append(sum(map(float, counts)))


      def count_requests():
          samples = list(totals)
          return int(sum(max(0, later - earlier) for earlier, later in zip(samples, samples[1:])))


      def build_reply(path):
          if path == f"/apis/{GROUP}":
              resource = {"name": METRIC, "namespaced": True, "kind": "ExternalMetricValueList", "verbs": ["get"]}
              return 200, {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": GROUP, "resources": [resource]}
          if path.endswith(f"/{METRIC}"):
              item = {"metricName": METRIC, "timestamp": f"{datetime.now(UTC):%FT%TZ}", "value": str(count_requests())}
              return 200, {"kind": "ExternalMetricValueList", "apiVersion": GROUP, "metadata": {}, "items": [item]}
          return 404, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404}


      class Handler(BaseHTTPRequestHandler):
          protocol_version = "HTTP/1.1"

          def do_GET(self):
              status, reply = build_reply(self.path.partition("?")[0])
              body = json.dumps(reply).encode()
              self.send_response_only(status)
              self.send_header("Content-Type", "application/json")
              self.send_header("Content-Length", str(len(body)))
              self.end_headers()
              self.wfile.write(body)


      def create_tls_context():
          key, now, pem = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC), serialization.Encoding.PEM
          name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "metrics-adapter")])
          builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + timedelta(days=30))
          certificate = builder.sign(key, hashes.SHA256())
          key_bytes = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
          Path("/tmp/server.pem").write_bytes(key_bytes + certificate.public_bytes(pem))
          context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
          context.load_cert_chain("/tmp/server.pem")
          return context


      signal.signal(signal.SIGTERM, lambda *_: sys.exit())
      repeat_task(scrape_gateway, 10)
      server = Server(("", 8443), Handler)
      server.socket = create_tls_context().wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
      server.serve_forever(poll_interval=60)
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: api.yaml, old: pod_requests_per_minute = 600, new: pod_requests_per_minute = 32}
fault:
- kubectl: -n box-office create deployment storefront --image=registry.example.com/payments/services:3.30.6 -- python3 /app/box_office.py
set_in:
- {kubectl: get hpa playhouses-api -o yaml, shows: '(?s)TooManyReplicas.*currentReplicas: 2'}
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)(status=503.*?){5}'}
cause: ['max.?replicas|maximum']
symptom: 503|load shed
recovered:
- {kubectl: logs -l app=gateway --since=45s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){25}'}
reference_fix:
- kubectl: patch hpa playhouses-api
  patch: {spec: {maxReplicas: 5}}
