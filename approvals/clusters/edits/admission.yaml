# The rules of the admission policy for edits. `manifests.py` and the chart put the settings before these variables.
failurePolicy: Fail
matchConstraints:
  resourceRules:
    - {apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: ["*"]}
variables:
  - name: kind
    expression: "request.resource.resource + (request.resource.group == '' ? '' : '.' + request.resource.group)"
  - name: verb
    expression: "request.operation == 'UPDATE' ? 'patch' : request.operation.lowerAscii()"
  - name: space
    expression: "has(request.namespace) ? request.namespace : ''"
  # A write is an edit if no named action makes it, or if it asks for strict validation, as only edits do.
  - name: is_edit
    expression: >-
      !((variables.verb + ' ' + variables.kind) in variables.named_writes)
      || (variables.verb == 'patch' && dyn(request.options).?fieldValidation.orValue('') == 'Strict')
  - name: checks_pods
    expression: "variables.verb != 'delete' && (variables.is_edit || (variables.guard_rollbacks && variables.verb == 'patch'))"
  # Each of the next lists has the old value, and then the new one.
  - name: objects
    expression: "[dyn(oldObject), dyn(object)].map(o, o == null ? dyn({}) : o)"
  - name: specs
    expression: "variables.objects.map(o, o.?spec.orValue(dyn({})))"
  - name: pods
    expression: "variables.specs.map(s, s.?jobTemplate.?spec.orValue(s).?template.?spec.orValue(dyn({})))"
  - name: containers
    expression: "variables.pods.map(p, p.?containers.orValue([]) + p.?initContainers.orValue([]))"
  - name: volumes
    expression: "variables.pods.map(p, p.?volumes.orValue([]))"
  - name: accounts
    expression: "variables.pods.map(p, string(p.?serviceAccountName.orValue('default')))"
  - name: used_secrets
    expression: >-
      [0, 1].map(i, (
      variables.containers[i].map(c, c.?env.orValue([]).map(e, string(e.?valueFrom.?secretKeyRef.?name.orValue(''))).join(','))
      + variables.containers[i].map(c, c.?envFrom.orValue([]).map(e, string(e.?secretRef.?name.orValue(''))).join(','))
      + variables.volumes[i].map(v, string(v.?secret.?secretName.orValue('')))
      + variables.volumes[i].map(v, string(v.?csi.?nodePublishSecretRef.?name.orValue('')))
      + variables.volumes[i].map(v, v.?projected.?sources.orValue([]).map(s, string(s.?secret.?name.orValue(''))).join(','))
      + variables.pods[i].?imagePullSecrets.orValue([]).map(s, string(s.?name.orValue('')))
      ).join(',').split(',').filter(name, name != ''))
  - name: host_rights
    expression: >-
      [0, 1].map(i, (
      ['hostNetwork', 'hostPID', 'hostIPC'].filter(f, f in variables.pods[i] && variables.pods[i][f])
      + variables.volumes[i].filter(v, has(v.hostPath)).map(v, 'path ' + string(v.hostPath.path))
      + variables.containers[i].filter(c, c.?securityContext.?privileged.orValue(false)).map(c, 'privileged ' + string(c.name))
      + variables.containers[i].map(c, c.?securityContext.?capabilities.?add.orValue([]).map(a, 'capability ' + string(a)).join('\n'))
      + variables.containers[i].map(c, c.?ports.orValue([]).filter(p, has(p.hostPort)).map(p, 'port ' + string(p.hostPort)).join('\n'))
      ).join('\n').split('\n').filter(right, right != ''))
  - name: sync_policies
    expression: "variables.specs.map(s, s.?syncPolicy.orValue(dyn({})))"
validations:
  - message: approvals.edits.kinds does not list this verb and kind
    expression: "!variables.is_edit || (variables.verb + ' ' + variables.kind) in variables.granted_writes"
  - message: an edit never touches a protected namespace, a cluster-wide object or Interlock's own objects
    expression: >-
      !variables.is_edit || (variables.space != '' && !(variables.space in variables.protected_namespaces)
      && variables.objects.map(o, o.?metadata.?labels.orValue(dyn({}))).all(labels, labels.all(key,
      !key.startsWith('interlock.io/') && (key != 'app.kubernetes.io/name' || labels[key] != 'interlock'))))
  - message: approvals.edits.kinds does not list this part of the spec
    expression: >-
      !variables.is_edit || variables.verb != 'patch' || !(variables.kind in variables.fields)
      || variables.specs.all(spec, spec.all(key,
      (variables.specs.all(s, key in s) && variables.specs[0][key] == variables.specs[1][key])
      || variables.fields[variables.kind].exists(f, f == 'spec' || (f + '.').startsWith('spec.' + key + '.'))))
  - message: approvals.edits.service_accounts does not list the new ServiceAccount
    expression: >-
      !variables.checks_pods || variables.accounts[0] == variables.accounts[1] || (!variables.accounts[1].startsWith('interlock-task-')
      && [string(variables.accounts[1]), '*'].exists(name, (variables.space + '/' + name) in variables.service_accounts))
  - message: approvals.edits.secrets does not list the new Secret
    expression: >-
      !variables.checks_pods || variables.used_secrets[1].all(secret, secret in variables.used_secrets[0]
      || [string(secret), '*'].exists(name, (variables.space + '/' + name) in variables.secrets))
  - message: approvals.edits.host_access does not list this object
    expression: >-
      !variables.checks_pods || variables.host_rights[1].all(right, right in variables.host_rights[0])
      || [string(request.name), '*'].exists(name, (variables.space + '/' + name) in variables.host_access)
  - message: a rerun needs approvals.edits.rerun_jobs, and runs no task's Job and none in a protected namespace
    expression: >-
      variables.verb != 'create' || !('interlock.io/rerun-of' in variables.objects[1].?metadata.?annotations.orValue(dyn({})))
      || (variables.rerun_jobs && !(variables.space in variables.protected_namespaces)
      && !variables.accounts[1].startsWith('interlock-task-'))
  # A GitOps controller applies whatever a spec points to, with its own rights.
  - message: the spec of an Argo CD or Flux object only changes by a pause, which needs approvals.edits.gitops_pause
    expression: >-
      variables.verb != 'patch' || !(variables.kind == 'applications.argoproj.io' || variables.kind.endsWith('.fluxcd.io'))
      || variables.specs[0] == variables.specs[1] || (variables.gitops_pause
      && variables.specs.all(spec, spec.all(key, key in ['suspend', 'syncPolicy']
      || (variables.specs.all(s, key in s) && variables.specs[0][key] == variables.specs[1][key])))
      && variables.sync_policies.all(policy, policy.all(key, key == 'automated'
      || (variables.sync_policies.all(p, key in p) && variables.sync_policies[0][key] == variables.sync_policies[1][key]))))
