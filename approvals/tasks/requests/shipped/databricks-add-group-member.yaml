# For a group of the workspace itself. The token needs to manage it, and the source's login to read its members.
description: Add a user to a Databricks group. The user gets every right of the group.
parameters:
  group: {description: the group's id, pattern: '\d+'}
  user: {description: the user's id, pattern: '\d+'}
listed: [group]
call:
  method: PATCH
  path: /api/2.0/preview/scim/v2/Groups/{group}
  body:
    schemas: ["urn:ietf:params:scim:api:messages:2.0:PatchOp"]
    Operations: [{op: add, value: {members: [{value: "{user}"}]}}]
  statuses: [200, 204]
target:
  reads:
    - path: /api/2.0/preview/scim/v2/Users/{user}
      # Users can choose their own displayName, so it identifies nobody.
      fields: {user_name: userName, active: active}
    - path: /api/2.0/preview/scim/v2/Groups/{group}
      fields: {group_name: displayName, group_type: meta.resourceType, member: "members[value={user}].value"}
  identity: [user_name, group_name]
  refuse:
    - when: {group_type: [Group]}
      text: This is an account group, which this request cannot change. An operator can enable databricks-add-account-group-member for it.
  require: {active: [true], group_type: [WorkspaceGroup]}
outcome:
  succeeded: {member: ["{user}"]}
  within_minutes: 10
