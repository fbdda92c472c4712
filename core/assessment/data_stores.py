"""Says what a Terraform resource stores, from the name of its type."""

from __future__ import annotations

import re

from interlock.core.text.linear_regex import compile_linear

DATA_KIND_BY_TYPE = {
    "aws_backup_vault": "backups", "aws_cloudwatch_log_group": "logs", "aws_cognito_user_pool": "user accounts",
    "aws_db_instance": "database", "aws_db_snapshot": "backups", "aws_docdb_cluster": "database", "aws_dynamodb_table": "table",
    "aws_ebs_snapshot": "backups", "aws_ebs_volume": "disk", "aws_ecr_repository": "images", "aws_efs_file_system": "files",
    "aws_eks_cluster": "cluster", "aws_elasticache_cluster": "cache", "aws_elasticache_replication_group": "cache",
    "aws_elasticsearch_domain": "search index", "aws_kinesis_stream": "stream", "aws_kms_key": "encryption key",
    "aws_msk_cluster": "message log", "aws_neptune_cluster": "database", "aws_opensearch_domain": "search index",
    "aws_rds_cluster": "database", "aws_redshift_cluster": "database", "aws_route53_zone": "DNS zone", "aws_s3_bucket": "bucket",
    "aws_secretsmanager_secret": "secret", "aws_sqs_queue": "messages",
    "aws_timestreamwrite_table": "table",
    "azurerm_container_registry": "images", "azurerm_cosmosdb_account": "database", "azurerm_dns_zone": "DNS zone",
    "azurerm_eventhub": "stream", "azurerm_key_vault": "secrets and keys", "azurerm_key_vault_key": "encryption key",
    "azurerm_kubernetes_cluster": "cluster", "azurerm_log_analytics_workspace": "logs", "azurerm_managed_disk": "disk",
    "azurerm_mssql_server": "database", "azurerm_mysql_flexible_server": "database", "azurerm_mysql_server": "database",
    "azurerm_postgresql_flexible_server": "database", "azurerm_postgresql_server": "database",
    "azurerm_recovery_services_vault": "backups", "azurerm_redis_cache": "cache", "azurerm_resource_group": "everything in it",
    "azurerm_storage_account": "files", "azurerm_storage_container": "bucket", "azurerm_storage_share": "files",
    "google_artifact_registry_repository": "images", "google_bigquery_dataset": "tables", "google_bigtable_instance": "database",
    "google_compute_disk": "disk", "google_container_cluster": "cluster", "google_dns_managed_zone": "DNS zone",
    "google_filestore_instance": "files", "google_firestore_database": "database", "google_kms_crypto_key": "encryption key",
    "google_project": "everything in it", "google_pubsub_topic": "messages", "google_redis_instance": "cache",
    "google_secret_manager_secret": "secret", "google_spanner_instance": "database", "google_sql_database_instance": "database",
    "google_storage_bucket": "bucket",
    "kubernetes_namespace": "everything in it", "kubernetes_persistent_volume": "disk",
    "kubernetes_persistent_volume_claim": "disk", "kubernetes_stateful_set": "pods with data",
    "github_repository": "code", "gitlab_project": "code", "google_pubsub_subscription": "messages", "aws_sagemaker_feature_group": "features",
    "aws_sagemaker_domain": "files", "databricks_catalog": "tables", "databricks_metastore": "tables", "databricks_registered_model": "model versions",
    "azurerm_machine_learning_workspace": "models and runs", "azurerm_databricks_workspace": "notebooks", "azurerm_key_vault_secret": "secret",
    "azurerm_storage_data_lake_gen2_filesystem": "files", "azurerm_search_service": "search index", "google_kms_key_ring": "encryption key",
    "aws_kms_external_key": "encryption key", "aws_organizations_account": "everything in it", "cloudflare_zone": "DNS zone",
    "mongodbatlas_cluster": "database", "vault_mount": "secrets",
}  # fmt: skip
_DATA_TYPE_SUFFIX_PATTERN = re.compile(
    r"(?:^|_)(?:(database|db|sql)(?:_(?:instance|cluster|server))?|(bucket)|(volume|disk)|(file_?system|filestore)"
    r"|(table)|(vault)|(queue|topic|stream))$"
)
_DATA_KIND_BY_PATTERN_GROUP = ("database", "bucket", "disk", "files", "table", "secrets", "messages")
_STORAGE_ENGINE_PATTERN = compile_linear(
    r"_(?:alloydb|cosmosdb|docdb\w*|neptune|memorydb|mongo\w*|cassandra|keyspaces|spanner|bigtable|kusto|synapse|redshift\w*|clickhouse|qldb"
    r"|timestream\w*|postgres\w*|pg|mysql|mariadb|mssql|redis\w*|valkey|kafka|msk|opensearch\w*|elasticsearch|snowflake|bigquery|databricks)"
    r"(?:_\w+)?_(?:cluster|server|container|collection|keyspace|graph|namespace|schema|dataset|ledger|pool|index|cache|domain)$"
)
"""Matches a resource type that names a storage engine and ends in a kind of data container."""
_NON_DATA_TYPE_PATTERN = compile_linear(
    r"route_table|_rule_table|databricks_(?:cluster|\w*pool)|backup_(?:schedule|policy)|_(?:sns|eventgrid)_"
)
_VERSION_SUFFIX_PATTERN = re.compile(r"_v\d+$")


def classify_data_stored_by_type(type_name: str) -> str:
    """Return the kind of data that a resource of this type holds, such as `database`.

    Return '' if it holds nothing that could be lost.
    """
    unversioned_type = _VERSION_SUFFIX_PATTERN.sub("", type_name)
    if unversioned_type in DATA_KIND_BY_TYPE:
        return DATA_KIND_BY_TYPE[unversioned_type]
    if _STORAGE_ENGINE_PATTERN.search(f"_{unversioned_type}") and not _NON_DATA_TYPE_PATTERN.search(
        unversioned_type
    ):
        return "database"
    if re.search(r"_(?:file_system|snapshot|backup)$", unversioned_type):
        return "files" if unversioned_type.endswith("system") else "backups"
    match = _DATA_TYPE_SUFFIX_PATTERN.search(unversioned_type)
    return (
        _DATA_KIND_BY_PATTERN_GROUP[
            next(group_index for group_index, group in enumerate(match.groups()) if group)
        ]
        if match and not _NON_DATA_TYPE_PATTERN.search(unversioned_type)
        else ""
    )
