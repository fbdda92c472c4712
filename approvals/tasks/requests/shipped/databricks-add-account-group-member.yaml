# For an account group, through the address of a workspace. The token must be that of a workspace admin or of the group's manager,
# and the source's login needs to read the members. List no group that an identity provider manages: Databricks refuses to change it.
description: Add a user to a Databricks account group. The user gets every right of the group, in every workspace.
parameters:
  group: {description: the group's id, pattern: '\d+'}
  user: {description: the user's id, pattern: '\d+'}
listed: [group]
call:
  method: PATCH
  path: /api/2.0/account/scim/v2/Groups/{group}
  body:
    schemas: ["urn:ietf:params:scim:api:messages:2.0:PatchOp"]
    Operations: [{op: add, value: {members: [{value: "{user}"}]}}]
  statuses: [200, 204]
target:
  reads:
    - path: /api/2.0/account/scim/v2/Users/{user}
      # Users can choose their own displayName, so it identifies nobody.
      fields: {user_name: userName, active: active}
    - path: /api/2.0/account/scim/v2/Groups/{group}
      fields: {group_name: displayName, member: "members[value={user}].value"}
  identity: [user_name, group_name]
  require: {active: [true]}
outcome:
  succeeded: {member: ["{user}"]}
  within_minutes: 10
