# The commits of the demo's repository, oldest first. The first holds the folder `company`.
# `age` is the time before the end of the recorded incident. The two releases precede their recorded rollouts.
- author: platform-team
  age: P41D
  message: Describe the payments stack of wisteria
- author: payments-team
  age: P9D
  message: |
    Say who is called when payments are declined

    Last time, the acquiring team heard of it from a merchant.
  edits:
    - file: runbooks/payments-declined.md
      old: "(void-authorisations.md).\n"
      new: "(void-authorisations.md).\n\n## Escalation\nCall the acquiring team if the declines last for 15 minutes after the rollback.\n"
- author: platform-team
  age: PT20H
  message: |
    Name the settlement bucket after the acquirer, and keep its logs longer

    Not applied yet. The saved plan is terraform/plan.json.
  edits:
    - {file: terraform/main.tf, old: example-wisteria-settlements, new: example-acquirer-settlements}
    - {file: terraform/main.tf, old: retention_in_days = 30, new: retention_in_days = 90}
  adds: [terraform/plan.json]
- author: risk-team
  age: PT9M
  message: Release arcades-scoring 3.4.1
  edits:
    - {file: releases/wisteria/arcades-scoring.yaml, old: "tag: 3.4.0", new: "tag: 3.4.1"}
- author: acquiring-team
  age: PT5M30S
  message: |
    Release acquirer 3.6.0

    The reply field `result` is now called `status`.
  edits:
    - {file: releases/wisteria/acquirer.yaml, old: "tag: 3.4.0", new: "tag: 3.6.0"}
