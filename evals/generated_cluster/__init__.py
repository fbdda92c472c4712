"""A company-sized Kubernetes API on loopback. The same number of pods gives the same objects, apart from their times.

    python -m evals.generated_cluster PODS [--port PORT]

For 10,000 pods, it has 400 namespaces, 300 nodes, about 2,000 Deployments with 11 ReplicaSets each, and 30,000
events. Each pod has a mesh sidecar, and every workload calls one shared Service. One Deployment in 50 was rolled out
in the last hour. storefront/checkout is killed for memory, since revision 11 cut its limit 22 minutes ago.
"""
