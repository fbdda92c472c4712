"""Groups Terraform resources by the names of which only one can exist.

Many types allow equal names, so only the listed ones are judged.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.drafts.preview.differences import get_block_address
from interlock.tools.iac.rendering.basis.model import Evaluation
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation

_KEYS_BY_TYPES = {
    "aws_(iam_(role|user|group|policy|instance_profile)|sqs_queue|sns_topic|dynamodb_table|ecr_repository"
    "|cloudwatch_log_group|ssm_parameter|secretsmanager_secret|kms_alias|a?lb(_target_group)?|e[ck]s_cluster"
    "|launch_template|autoscaling_group|db_(subnet|parameter)_group)": "name",
    "aws_s3_bucket(_(policy|versioning|logging|notification|public_access_block|lifecycle_configuration))?": "bucket",
    "aws_db_instance": "identifier",
    "aws_rds_cluster": "cluster_identifier",
    "aws_lambda_function": "function_name",
    "aws_lambda_permission": "statement_id function_name qualifier",
    "aws_cloudwatch_metric_alarm": "alarm_name",
    "aws_cloudwatch_event_rule": "name event_bus_name",
    "aws_iam_role_policy": "name role",
    "aws_security_group": "name vpc_id",
    "aws_network_acl_rule": "rule_number network_acl_id egress",
    "aws_a?lb_listener_rule": "priority listener_arn",
    "aws_route53_record": "name zone_id type set_identifier",
    "aws_ecs_service": "name cluster",
    "aws_eks_addon": "addon_name cluster_name",
    "aws_eks_node_group": "node_group_name cluster_name",
    "aws_eks_access_entry": "principal_arn cluster_name",
    "google_(storage_bucket|pubsub_(topic|subscription)|sql_database_instance|container_cluster"
    "|compute_(network|subnetwork|firewall|instance|disk|address|global_address))": "name location zone",
    "google_service_account": "account_id",
    "google_secret_manager_secret": "secret_id",
    "google_dns_record_set": "name managed_zone type",
    "azurerm_(resource_group|storage_account|key_vault)": "name",
    "azurerm_(virtual_network|subnet|network_security_group|public_ip|kubernetes_cluster"
    "|user_assigned_identity)": "name resource_group_name virtual_network_name",
    "azurerm_network_security_rule": "priority direction network_security_group_name resource_group_name",
    "kubernetes_(namespace|secret|config_map|service|service_account|deployment|stateful_set|ingress|storage_class"
    "|(cluster_)?role(_binding)?)(_v1)?": "metadata.name metadata.namespace",
    "helm_release": "name namespace",
    "github_(repository|team)": "name",
}  # fmt: skip
"""The identifying argument of each type, and then those that scope it."""
_COMMON_SCOPES = ("region", "project")


def group_by_identity(evaluation: Evaluation) -> dict[tuple[str, ...], list[str]]:
    if not isinstance(evaluation, ModuleEvaluation):
        return {}
    resources: dict[str, dict[str, JsonValue]] = {}
    for setting in evaluation.settings:
        if "[*]" not in setting.subject and setting.value is not None:
            resources.setdefault(setting.subject, {})[setting.key] = setting.value
    groups: dict[tuple[str, ...], list[str]] = {}
    for address, arguments in resources.items():
        if identity := _identify_resource(evaluation, address, arguments):
            groups.setdefault(identity, []).append(address)
    return groups


def _identify_resource(
    evaluation: ModuleEvaluation, address: str, arguments: Mapping[str, JsonValue]
) -> tuple[str, ...]:
    """Return the identifying key and all that scopes it, or nothing if it cannot be judged."""
    resource_type = get_block_address(address).partition(".")[0]
    key_lists = (keys for types, keys in _KEYS_BY_TYPES.items() if re.fullmatch(types, resource_type))
    keys = next(key_lists, "").split()
    if not keys or arguments.get(keys[0]) in (None, ""):
        return ()
    texts = []
    for key in (*keys, *_COMMON_SCOPES):
        value = arguments.get(key) or ""
        origin = evaluation.origins.get((address, key))
        if is_known(value):
            texts.append(str(value))
        elif value == COMPUTED and origin and is_known(origin.code):
            texts.append(origin.digest)
        else:
            return ()
    return (keys[0], resource_type, evaluation.provider_scopes.get(address, address), *texts)
