#!/bin/bash
# Makes the demo's saved plan with real Terraform and the real AWS provider, without a network. The state is written here.
# usage: demo_plan.sh PROVIDER_FOLDER > replay/demo/company/terraform/plan.json    (needs root)
set -euo pipefail
providers=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The same edits as in replay/demo/history.yaml.
sed 's/example-wisteria-settlements/example-acquirer-settlements/; s/retention_in_days = 30/retention_in_days = 90/' \
  "$(dirname "$0")/../../replay/demo/company/terraform/main.tf" > "$work/main.tf"
cd "$work"
cat > offline_override.tf <<'END'
provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
}
END
cat > terraform.tfstate <<'END'
{"version": 4, "serial": 1, "lineage": "demo", "resources": [
  {"mode": "managed", "type": "aws_s3_bucket", "name": "settlements", "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
   "instances": [{"schema_version": 0, "attributes": {"id": "example-wisteria-settlements", "bucket": "example-wisteria-settlements",
     "region": "eu-north-1", "force_destroy": true, "tags_all": {}}}]},
  {"mode": "managed", "type": "aws_cloudwatch_log_group", "name": "acquirer", "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
   "instances": [{"schema_version": 0, "attributes": {"id": "/payments/wisteria/acquirer", "name": "/payments/wisteria/acquirer", "name_prefix": "",
     "region": "eu-north-1", "retention_in_days": 30, "log_group_class": "STANDARD", "deletion_protection_enabled": false,
     "skip_destroy": false, "tags_all": {}}}]}]}
END
export AWS_ACCESS_KEY_ID=none AWS_SECRET_ACCESS_KEY=none CHECKPOINT_DISABLE=1
unshare --net terraform init -plugin-dir="$providers" >&2
unshare --net terraform plan -refresh=false -out=plan.bin >&2
unshare --net terraform show -json plan.bin
