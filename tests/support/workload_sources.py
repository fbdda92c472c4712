"""One Deployment as Terraform code and as a Helm chart."""

from __future__ import annotations

DEPLOYMENT = """apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
  template:
    spec:
      containers:
        - name: web
          image: shop/web:1
"""


def format_resource(
    replicas: str = "3", memory: str = '"128Mi"', image: str = '"registry.example/web:1.5"', more: str = ""
) -> str:
    return f"""\
resource "kubernetes_deployment_v1" "web" {{
  metadata {{
    name      = "web"
    namespace = kubernetes_namespace.shop.id
  }}
  spec {{
    replicas = {replicas} # was 3
    template {{
      spec {{
        container {{
          name = "proxy"
          resources {{ limits = {{ memory = "128Mi" }} }}
        }}
        container {{
          name  = "app"
          image = {image}
          resources {{
            requests = {{ memory = "128Mi" }}
            limits   = {{ memory = {memory} }}
          }}
        }}
      }}
    }}
  }}
  {more}
}}
"""


CHART = {
    "web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    "web/values.yaml": "replicas: 1\nhost: none\n",
    "web/templates/a.yaml": DEPLOYMENT.replace(
        "replicas: 1",
        "replicas: {{ .Values.replicas }}\n  encoded: {{ b64enc .Values.host }}\n  day: {{ now | date `2006` }}",
    ),
}
