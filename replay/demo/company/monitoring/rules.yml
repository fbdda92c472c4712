groups:
  - name: payments
    rules:
      - alert: PaymentsDeclined
        expr: |
          sum by (namespace, app) (rate(outcomes_total{operation="payment", outcome="declined_issuer"}[1m]))
            / sum by (namespace, app) (rate(outcomes_total{operation="payment"}[1m])) > 0.5
        for: 1m
        labels: {severity: critical, deployment: "{{ $labels.app }}"}
        annotations:
          summary: "Most payments in {{ $labels.namespace }} are declined"
          description: "{{ $labels.app }} declined {{ $value | humanizePercentage }} of payments in the last minute."
