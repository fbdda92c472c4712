apiVersion: v2
name: interlock
description: "A chat-driven ops assistant: it can look at everything and move nothing without a signature."
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.28.0-0"
keywords: [kubernetes, sre, incident, runbook]
