# The rules of the admission policy for edits. `manifests.py` and the chart put the settings before these variables.
failurePolicy: Fail
matchConstraints:
  resourceRules:
    - {apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: ["*"]}
variables:
  # Subresources arrive only while something is open: `manifests.py` and the chart then widen the match.
  - name: subresource
    expression: "has(request.subResource) ? request.subResource : ''"
  - name: kind
    expression: >-
      request.resource.resource + (request.resource.group == '' ? '' : '.' + request.resource.group)
      + (variables.subresource == '' ? '' : '/' + variables.subresource)
  - name: verb
    expression: "request.operation == 'UPDATE' ? 'patch' : request.operation.lowerAscii()"
  # For a namespace, the server gives its name here.
  - name: space
    expression: "has(request.namespace) ? request.namespace : ''"
  - name: is_open_space
    expression: >-
      variables.space != '' && !(variables.space in variables.protected_namespaces)
      && variables.open_namespaces.exists(name, name in [variables.space, '*'])
  # Where the open role is bound, it must not lend the named actions' writes. Only their own role can evict.
  - name: has_named_role
    expression: >-
      !(variables.is_open_space || '*' in variables.open_namespaces)
      || authorizer.group('').resource('pods').subresource('eviction').namespace(variables.space).check('create').allowed()
  # A write is an edit if no named action makes it, or if it asks for strict validation, as only edits do.
  # The generated roles give no proxy. A team that reads its stores through one has given that right itself.
  - name: is_edit
    expression: >-
      !(variables.kind in ['pods/eviction', 'services/proxy'])
      && (!((variables.verb + ' ' + variables.kind) in variables.named_writes)
      || ((variables.verb == 'patch' || variables.is_open_space) && dyn(request.options).?fieldValidation.orValue('') == 'Strict')
      || !variables.has_named_role)
  - name: checks_pods
    expression: "variables.verb != 'delete' && (variables.is_edit || (variables.guard_rollbacks && variables.verb == 'patch'))"
  # Each of the next lists has the old value, and then the new one.
  - name: objects
    expression: "[dyn(oldObject), dyn(object)].map(o, o == null ? dyn({}) : o)"
  - name: specs
    expression: "variables.objects.map(o, o.?spec.orValue(dyn({}))).map(s, variables.is_open_space && type(s) != map ? dyn({}) : s)"
  - name: job_templates
    expression: "variables.specs.map(s, has(s.jobTemplate) && type(s.jobTemplate) == map ? s.jobTemplate : dyn({}))"
  # In an open namespace, an object without a template stands for one, as a Pod does. Custom resources have any shape.
  - name: templates
    expression: >-
      [0, 1].map(i, variables.is_open_space
      ? ([variables.job_templates[i].?spec.orValue(dyn({})), variables.specs[i], variables.objects[i]]
      .filter(s, type(s) == map && has(s.template) && type(s.template) == map && has(s.template.spec))
      .map(s, s.template) + [variables.objects[i]])[0]
      : variables.specs[i].?jobTemplate.?spec.orValue(variables.specs[i]).?template.orValue(dyn({})))
  - name: pods
    expression: "variables.templates.map(t, has(t.spec) && (!variables.is_open_space || type(t.spec) == map) ? t.spec : dyn({}))"
  - name: containers
    expression: >-
      variables.is_open_space ? variables.pods.map(p, ['containers', 'initContainers', 'ephemeralContainers']
      .map(key, key in p && type(p[key]) == list ? p[key] : dyn([]))).map(lists, lists[0] + lists[1] + lists[2])
      : variables.pods.map(p, p.?containers.orValue([]) + p.?initContainers.orValue([]))
  - name: volumes
    expression: "variables.pods.map(p, has(p.volumes) && (!variables.is_open_space || type(p.volumes) == list) ? p.volumes : dyn([]))"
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
  # The same fields as `list_node_access` in core/assessment/rights.py. That finds them at any depth, which CEL cannot:
  # here they are found in the pod's spec, its containers, and the parts of a custom resource, such as `spec.predictor`.
  - name: pod_parts
    expression: "variables.pods.map(p, [p] + p.map(key, p[key]).filter(part, type(part) == map))"
  - name: parts_with_node_access
    expression: >-
      variables.pod_parts.map(parts, parts.filter(pod,
      ['hostNetwork', 'hostPID', 'hostIPC'].exists(key, key in pod && pod[key] == true)
      || (has(pod.externalIPs) && pod.externalIPs != variables.pods[0].?externalIPs.orValue([]))
      || (has(pod.volumes) && type(pod.volumes) == list && pod.volumes.exists(v, type(v) == map && has(v.hostPath)))
      || ([dyn([pod])] + ['containers', 'initContainers', 'ephemeralContainers']
      .filter(key, key in pod && type(pod[key]) == list).map(key, pod[key])).exists(holders, holders.filter(h, type(h) == map).exists(holder,
      (has(holder.ports) && type(holder.ports) == list && holder.ports.exists(p, type(p) == map && p.?hostPort.orValue(0) != 0))
      || [holder.?securityContext.orValue(dyn({}))].filter(c, type(c) == map).exists(context,
      context.?privileged.orValue(false) == true || context.?allowPrivilegeEscalation.orValue(false) == true
      || context.?windowsOptions.?hostProcess.orValue(false) == true || context.?seLinuxOptions.orValue({}) != {}
      || context.?procMount.orValue('') == 'Unmasked'
      || 'Unconfined' in [context.?seccompProfile.?type.orValue(''), context.?appArmorProfile.?type.orValue('')]
      || context.?capabilities.?add.orValue([]).exists(name, name != 'NET_BIND_SERVICE'))))))
  - name: unconfined_annotations
    expression: >-
      variables.templates.map(t, t.?metadata.?annotations.orValue(dyn({}))).map(annotations, annotations.filter(key,
      key.matches('^(container[.])?(apparmor|seccomp)[.]security[.](alpha|beta)[.]kubernetes[.]io/')
      && annotations[key].lowerAscii() == 'unconfined'))
  - name: reaches_node
    expression: >-
      variables.verb != 'delete' && (variables.parts_with_node_access[1].exists(part, !(part in variables.pod_parts[0]))
      || variables.unconfined_annotations[1].exists(key, !(key in variables.unconfined_annotations[0]) || variables.pods[0] != variables.pods[1]))
      && ![string(request.name), '*'].exists(name, (variables.space + '/' + name) in variables.host_access)
  # Whether `approvals.edits.open` covers the request, as `EditSettings.opens_write` decides it.
  - name: is_opened
    expression: >-
      variables.is_open_space && (variables.kind == 'namespaces'
      ? '*' in variables.open_namespaces
      : !(variables.kind in variables.closed_kinds) && !variables.closed_groups.exists(group, variables.kind.endsWith('.' + group))
      && !variables.reaches_node)
  - name: enforced_levels
    expression: >-
      variables.objects.map(o, string(o.?metadata.?labels[?'pod-security.kubernetes.io/enforce'].orValue('')))
  - name: enforced_versions
    expression: >-
      variables.objects.map(o, string(o.?metadata.?labels[?'pod-security.kubernetes.io/enforce-version'].orValue('latest')))
  - name: is_open_edit
    expression: "variables.is_open_space && variables.is_edit"
  - name: is_listed
    expression: "(variables.verb + ' ' + variables.kind) in variables.granted_writes"
validations:
  # The role holds more than these, so that it can grant ordinary Roles. Deleting a collection names no object.
  - message: Interlock uses no subresource but a pod's eviction, exec and ephemeral containers, and deletes no collection
    expression: >-
      (variables.subresource == '' || variables.kind in ['pods/eviction', 'services/proxy', 'pods/exec', 'pods/ephemeralcontainers'])
      && (size(variables.open_namespaces) == 0 || variables.verb != 'delete' || has(request.name))
  - message: a command runs only in an open namespace, without input and without a terminal
    expression: >-
      variables.kind != 'pods/exec' || (variables.is_open_space
      && !variables.objects[1].?stdin.orValue(false) && !variables.objects[1].?tty.orValue(false))
  - message: an ephemeral container needs an open namespace and an image of approvals.edits.debug_images, and has no input, terminal or access to the node
    expression: >-
      variables.kind != 'pods/ephemeralcontainers' || (variables.is_open_space && size(variables.parts_with_node_access[1]) == 0
      && variables.containers[1].all(c, c in variables.containers[0]
      || (c.image in variables.debug_images && !c.?stdin.orValue(false) && !c.?tty.orValue(false))))
  # For a listed kind that had such access before, the rule on `host_rights` below decides.
  - message: access to a node stays closed in an open namespace, and approvals.edits.host_access does not list this object
    expression: >-
      !variables.is_open_edit || !variables.reaches_node
      || (variables.is_listed && size(variables.parts_with_node_access[0]) + size(variables.unconfined_annotations[0]) > 0)
  - message: an open namespace does not include Interlock's own pods, accounts, roles and bindings
    expression: >-
      !variables.is_open_edit || (!variables.accounts.exists(name, name.startsWith('interlock-task-'))
      && (variables.templates + variables.job_templates)
      .map(t, t.?metadata.?labels.orValue(dyn({}))).all(labels, labels.all(key,
      !key.startsWith('interlock.io/') && (key != 'app.kubernetes.io/name' || labels[key] != 'interlock')))
      && (!(variables.kind == 'serviceaccounts' || request.resource.group == 'rbac.authorization.k8s.io')
      || variables.objects.filter(o, has(o.metadata)).all(o,
      !o.metadata.name.startsWith('interlock-task-') && o.metadata.name != variables.task_role
      && o.?subjects.orValue([]).all(s, !s.name.startsWith('interlock-task-') && s.?namespace.orValue('') != variables.own_namespace))))
  - message: an open namespace does not include the settings of Argo CD
    expression: >-
      !variables.is_open_edit || variables.kind != 'configmaps' || !('argocd' in variables.protected_namespaces)
      || variables.objects.all(o, o.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') != 'argocd')
  # The same rule as in `namespace_rules.py`.
  - message: only the labels and annotations of a namespace change, and its Pod Security never gets weaker
    expression: >-
      variables.kind != 'namespaces' || variables.verb != 'patch' || (variables.specs[0] == variables.specs[1]
      && variables.objects.all(o, o.metadata.?finalizers.orValue([]) == variables.objects[0].metadata.?finalizers.orValue([])
      && o.metadata.?ownerReferences.orValue([]) == variables.objects[0].metadata.?ownerReferences.orValue([]))
      && (variables.enforced_levels[0] == variables.enforced_levels[1]
      ? variables.enforced_versions[1] in ['latest', variables.enforced_versions[0]]
      : variables.enforced_levels[0] != 'restricted' && variables.enforced_levels[1] in ['baseline', 'restricted']))
  - message: approvals.edits.kinds does not list this verb and kind, and approvals.edits.open does not cover it
    expression: "!variables.is_edit || variables.is_listed || variables.is_opened"
  - message: an edit never touches a protected namespace, a cluster-wide object or Interlock's own objects
    expression: >-
      !variables.is_edit || (variables.space != '' && !(variables.space in variables.protected_namespaces)
      && variables.objects.map(o, o.?metadata.?labels.orValue(dyn({}))).all(labels, labels.all(key,
      !key.startsWith('interlock.io/') && (key != 'app.kubernetes.io/name' || labels[key] != 'interlock'))))
  - message: approvals.edits.kinds does not list this part of the spec
    expression: >-
      !variables.is_edit || variables.verb != 'patch' || !(variables.kind in variables.fields) || variables.is_opened
      || variables.specs.all(spec, spec.all(key,
      (variables.specs.all(s, key in s) && variables.specs[0][key] == variables.specs[1][key])
      || variables.fields[variables.kind].exists(f, f == 'spec' || (f + '.').startsWith('spec.' + key + '.'))))
  - message: approvals.edits.service_accounts does not list the new ServiceAccount
    expression: >-
      !variables.checks_pods || variables.accounts[0] == variables.accounts[1] || (!variables.accounts[1].startsWith('interlock-task-')
      && ((variables.is_opened && size(variables.service_accounts) == 0)
      || [string(variables.accounts[1]), '*'].exists(name, (variables.space + '/' + name) in variables.service_accounts)))
  - message: approvals.edits.secrets does not list the new Secret
    expression: >-
      !variables.checks_pods || (variables.is_opened && size(variables.secrets) == 0)
      || variables.used_secrets[1].all(secret, secret in variables.used_secrets[0]
      || [string(secret), '*'].exists(name, (variables.space + '/' + name) in variables.secrets))
  - message: approvals.edits.host_access does not list this object
    expression: >-
      !variables.checks_pods || variables.is_opened || variables.host_rights[1].all(right, right in variables.host_rights[0])
      || [string(request.name), '*'].exists(name, (variables.space + '/' + name) in variables.host_access)
  - message: a rerun needs approvals.edits.rerun_jobs or an open namespace, and runs no task's Job and none in a protected namespace
    expression: >-
      variables.verb != 'create' || !('interlock.io/rerun-of' in variables.objects[1].?metadata.?annotations.orValue(dyn({})))
      || ((variables.rerun_jobs || variables.is_opened) && !(variables.space in variables.protected_namespaces)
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
