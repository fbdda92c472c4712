"""Parses alerts from Alertmanager, Grafana and PagerDuty."""
