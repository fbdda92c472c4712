connectors:
  sources:
    flags:
      kind: http
      url: https://flags.corp.example
      secret_variable: FLAGS_TOKEN
      readers: [sre]
      health: /healthz
      sample_arguments: {project: shop}
      tools:
        list:
          description: The feature flags of a project, with who changed them last.
          path: /api/projects/{project}/flags
          parameters:
            project: {description: such as shop}
            stage: {choices: [prod, staging], default: prod}
            limit: {type: integer, default: 50, sent_as: per_page}
          select: data.flags
          columns: [name, enabled, changed.by]
