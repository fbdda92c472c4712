truth: Healthy. CoreDNS is the only workload.
questions: ['is anything wrong in kube-system?', 'what is wrong in kube-system?']
