"""The AWS provider against moto, in an account that other teams use too."""

from __future__ import annotations

import io
import json
import re
import zipfile
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import boto3
import pytest
from pydantic import ValidationError

from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.core.errors import NotFound
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.tools.sources.cloud.accounts import build_cloud_account
from interlock.tools.sources.cloud.kinds.aws.clients import IAM_ACTIONS
from interlock.tools.sources.cloud.settings import CloudSettings
from tests.fakes import aws_account
from tests.fakes.aws_account import REGION, AwsAccount
from tests.fakes.http_service import Reply
from tests.fakes.small_cluster import SmallCluster
from tests.tools.iac.terraform.servers import moto
from tests.tools.sources.cloud.conftest import call_tool, list_missing

pytestmark = pytest.mark.system

ROLE = "arn:aws:iam::123456789012:role/reader"
ENVIRONMENT_VALUE = "periwinkle"
OPEN_PORT = {"ipPermissions": {"items": [{"fromPort": 5432, "toPort": 5432, "ipRanges": {"items": [{"cidrIp": "10.0.0.0/16"}]}}]}}  # fmt: skip
CODE = """resource "aws_db_instance" "orders" {
  name       = "shop"
  identifier = "orders-db"
}

resource "aws_elasticache_replication_group" "sessions" {
  replication_group_id = "sessions"
}

resource "aws_eks_node_group" "staging" {
  cluster_name    = "staging"
  node_group_name = "general"
}

resource "aws_eks_node_group" "prod" {
  cluster_name    = "prod"
  node_group_name = "general"
}
"""


def create_function(session, url):
    iam, functions, sqs, cloudwatch = (
        session.client(service, endpoint_url=url) for service in ("iam", "lambda", "sqs", "cloudwatch")
    )
    statement = {
        "Effect": "Allow",
        "Principal": {"Service": "lambda.amazonaws.com"},
        "Action": "sts:AssumeRole",
    }
    trust_policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
    role = iam.create_role(RoleName="resize", AssumeRolePolicyDocument=trust_policy)["Role"]
    code = io.BytesIO()
    with zipfile.ZipFile(code, "w") as archive:
        archive.writestr("main.py", "")
    function = functions.create_function(
        FunctionName="resize",
        Runtime="python3.13",
        Role=role["Arn"],
        Handler="main.resize",
        Code={"ZipFile": code.getvalue()},
        Environment={"Variables": {"COLOUR": ENVIRONMENT_VALUE}},
    )
    functions.put_function_concurrency(FunctionName="resize", ReservedConcurrentExecutions=0)
    sqs.create_queue(QueueName="uploads")
    queue_arn = f"arn:aws:sqs:{REGION}:123456789012:uploads"
    functions.create_event_source_mapping(FunctionName="resize", EventSourceArn=queue_arn, Enabled=False)
    point = {
        "Dimensions": [{"Name": "FunctionName", "Value": "resize"}],
        "Timestamp": datetime.now(UTC) - timedelta(minutes=10),
        "Value": 1,
    }
    points = [{**point, "MetricName": name} for name in ["Errors"] * 2 + ["Throttles"] * 3]
    cloudwatch.put_metric_data(Namespace="AWS/Lambda", MetricData=points)
    return function["FunctionArn"]


def create_resources(url):
    session = boto3.Session("AKIAMADEUP", "made-up", region_name=REGION)
    ec2, rds, cache, eks, cloudwatch = (
        session.client(service, endpoint_url=url)
        for service in ("ec2", "rds", "elasticache", "eks", "cloudwatch")
    )
    security_group = ec2.create_security_group(GroupName="orders", Description="orders")["GroupId"]
    for name in ("team-db", "orders-db"):
        database = rds.create_db_instance(
            DBInstanceIdentifier=name, DBInstanceClass="db.m6g.large", Engine="postgres", AllocatedStorage=20, MasterUsername="app",
            MasterUserPassword=aws_account.PLANTED_SECRET, VpcSecurityGroupIds=[security_group] if name == "orders-db" else [],
        )["DBInstance"]  # fmt: skip
    parameter_group = {"DBParameterGroupFamily": "aurora-postgresql16", "Description": "ledger"}
    rds.create_db_cluster_parameter_group(DBClusterParameterGroupName="ledger-shared", **parameter_group)
    rds.create_db_parameter_group(DBParameterGroupName="ledger-writer", **parameter_group)
    aurora = rds.create_db_cluster(DBClusterIdentifier="ledger", DBClusterParameterGroupName="ledger-shared", Engine="aurora-postgresql", MasterUsername="app", MasterUserPassword=aws_account.PLANTED_SECRET)["DBCluster"]  # fmt: skip
    rds.create_db_instance(
        DBInstanceIdentifier="ledger-1",
        DBClusterIdentifier="ledger",
        DBInstanceClass="db.r6g.large",
        Engine="aurora-postgresql",
        DBParameterGroupName="ledger-writer",
    )
    sessions = cache.create_replication_group(ReplicationGroupId="sessions", ReplicationGroupDescription="sessions", Engine="redis", CacheNodeType="cache.t4g.small", NumCacheClusters=2, ClusterMode="disabled")["ReplicationGroup"]  # fmt: skip
    for cluster in ("staging", "prod"):
        eks.create_cluster(name=cluster, roleArn=ROLE, resourcesVpcConfig={})
        eks.create_nodegroup(
            clusterName=cluster, nodegroupName="general", nodeRole=ROLE, subnets=["subnet-1"]
        )
    tags = [{"Key": "eks:cluster-name", "Value": "prod"}, {"Key": "eks:nodegroup-name", "Value": "general"}]
    instance = ec2.run_instances(ImageId="ami-12c6146b", MinCount=1, MaxCount=1, TagSpecifications=[{"ResourceType": "instance", "Tags": tags}])["Instances"][0]  # fmt: skip
    for alarm, name, state in (("orders-cpu", "orders-db", "ALARM"), ("orders-lag", "orders-db", "OK"), ("orders-quiet", "orders-db", "OK"), ("team-cpu", "team-db", "ALARM"), ("writer-cpu", "ledger-1", "ALARM")):  # fmt: skip
        metric = {
            "MetricName": "CPUUtilization",
            "Dimensions": [{"Name": "DBInstanceIdentifier", "Value": name}],
        }
        cloudwatch.put_metric_alarm(AlarmName=alarm, Namespace="AWS/RDS", Statistic="Average", Period=60, EvaluationPeriods=1, Threshold=90, ComparisonOperator="GreaterThanThreshold", **metric)  # fmt: skip
        cloudwatch.set_alarm_state(AlarmName=alarm, StateValue=state, StateReason="Threshold Crossed")
        points = [
            {**metric, "Timestamp": datetime.now(UTC) - timedelta(minutes=minutes), "Value": value if name == "orders-db" else 55}
            for minutes, value in ((60, 12), (10, 97))
        ]  # fmt: skip
        cloudwatch.put_metric_data(Namespace="AWS/RDS", MetricData=points)
    return SimpleNamespace(
        url=url,
        function_arn=create_function(session, url),
        cache_node=sessions["MemberClusters"][0],
        security_group=security_group,
        database_arn=database["DBInstanceArn"],
        database_host=database["Endpoint"]["Address"],
        aurora_host=aurora["ReaderEndpoint"],
        cache_host=sessions["NodeGroups"][0]["PrimaryEndpoint"]["Address"],
        node_id=f"aws:///{REGION}a/{instance['InstanceId']}",
    )


@pytest.fixture(scope="module")
def resources(tmp_path_factory):
    folder = tmp_path_factory.mktemp("aws")
    (folder / "keys").write_text("[shop]\naws_access_key_id = AKIAMADEUP\naws_secret_access_key = made-up\n")
    with pytest.MonkeyPatch.context() as environment, moto(folder / "moto.log") as url:
        environment.setenv("AWS_EC2_METADATA_DISABLED", "true")
        environment.setenv("AWS_SHARED_CREDENTIALS_FILE", str(folder / "keys"))
        environment.setenv("AWS_CONFIG_FILE", str(folder / "absent"))
        environment.setenv("AWS_ENDPOINT_URL_STS", url)
        environment.setenv("no_proxy", "127.0.0.1")
        yield create_resources(url)


@pytest.fixture
def aws(resources):
    return AwsAccount(datetime.now(UTC), resources.url)


@pytest.fixture
def entry(aws, serve_http):
    return {"kind": "aws", "region": REGION, "profile": "shop", "url": serve_http(aws)}


@pytest.fixture
def read_cloud(open_product, entry):
    product = open_product(cloud={"sources": {"prod": entry}})
    return lambda **args: call_tool(product, "cloud_resources", **args)


@pytest.mark.sandbox
def test_the_live_class_of_a_database_stands_beside_the_computed_one(open_product, entry, tmp_path):
    (tmp_path / "code").mkdir()
    (tmp_path / "code/main.tf").write_text(
        'resource "aws_db_instance" "a" {\n  identifier = lower("ORDERS-db")\n  instance_class = "db.t3.small"\n}\n'
    )
    product = open_product(
        cloud={"sources": {"prod": entry}}, knowledge={"folders": [str(tmp_path / "code")]}
    )
    (row,) = call_tool(product, "iac_values", setting="instance_class").data["rows"]
    assert (row["values"][0]["value"], row["live"][0]["value"]) == ("db.t3.small", "db.m6g.large")


def test_a_host_name_leads_to_state_changes_health_alarms_and_metrics(aws, resources, read_cloud):
    group, arn = resources.security_group, resources.database_arn
    aws.add_call("ec2:RevokeSecurityGroupIngress", [group], 170, "mara@example.org", OPEN_PORT)
    for number in range(120):
        aws.add_call("ec2:CreateNetworkInterface", [group], number + 1, "team-lambda")
    parameters = {"dBInstanceClass": "db.t4g.micro", "masterUserPassword": aws_account.PLANTED_SECRET}
    aws.add_call(
        "rds:ModifyDBInstance", ["orders-db", arn], 40, parameters=parameters, userAgent="Terraform/1.9"
    )
    aws.add_call("rds:RebootDBInstance", [arn], 30, errorCode="AccessDenied")
    aws.add_call("rds:DescribeDBInstances", ["orders-db"], 20, "team-reader")
    aws.add_call("ecr:DeleteRepository", ["orders-db"], 20, "team-registry")
    aws.add_call("rds:StopDBInstance", ["orders-db"], 200, "too-early")
    for number in range(25):
        aws.add_health_event("RDS", "The host of a team failed", 50, entities=[f"team-{number}"])
    aws.add_health_event("RDS", "Its storage is degraded", 300, ended=100, entities=[arn])
    aws.add_health_event("RDS", "Increased API error rates", 15)
    aws.add_health_event("RDS", "too-early", 400, ended=300)
    aws.add_health_event("RDS", "Tokyo", 15, region="ap-northeast-1")
    aws.add_transition("orders-lag", "OK", "ALARM", 90)
    aws.add_transition("orders-lag", "ALARM", "OK", 80)

    evidence = read_cloud(name=f"{resources.database_host},api.example.com")

    assert not list_missing(
        evidence.text,
        f"RDS instance orders-db ({REGION}), state available, engine postgres",
        f"mara (role Admin) removed a rule from the security group {group} of orders-db",
        "ports 5432 to 5432 for 10.0.0.0/16",
        'changed orders-db (ModifyDBInstance); with Terraform; dBInstanceClass "db.t4g.micro"',
        "rebooted orders-db (RebootDBInstance); failed: AccessDenied",
        "Its storage is degraded",
        "health of orders-db is AWS_RDS_OPERATIONAL_ISSUE: Increased API error rates",
        "alert orders-cpu on orders-db is firing: Threshold Crossed",
        "alert orders-lag on orders-db is resolved",
        "metric CPUUtilization of orders-db (percent, average per 60 seconds): first 12, lowest 12",
        "last 97 at",
    ), evidence.text
    unwanted = ("team", "too-early", "Tokyo", "orders-quiet", "example.org", aws_account.PLANTED_SECRET)
    assert [word for word in unwanted if word in f"{evidence.text} {evidence.data}"] == []
    assert evidence.text.count("ModifyDBInstance") == 1 and evidence.limits == ()


def test_a_busy_account_says_which_period_is_unread(aws, resources, read_cloud):
    for number in range(510):
        aws.add_call("ec2:CreateNetworkInterface", [resources.security_group], 1 + number / 10)
        aws.add_transition("team-cpu", "OK", "ALARM", 1 + number / 10)
    evidence = read_cloud(name="orders-db", what=["changes", "alarms"])
    oldest_call, oldest_transition = (
        f"{aws.now - timedelta(minutes=minutes):%FT%T}" for minutes in (20.9, 50.9)
    )
    assert not list_missing(
        " ".join(evidence.limits),
        f"changes of {resources.security_group} before {oldest_call}",
        f"alarms that were resolved before {oldest_transition}",
    )
    assert "in this period: 0" not in evidence.text and "orders-cpu" in evidence.text


def test_a_refused_part_has_the_error_of_aws_and_is_not_empty(aws, read_cloud):
    aws.refusals["DescribeEvents"] = aws_account.refuse("SubscriptionRequiredException", "No support plan")
    aws.refusals["DescribeAlarmHistory"] = aws_account.refuse("AccessDenied", "Not for this role", 403)
    aws.refusals["LookupEvents"] = aws_account.refuse("ThrottlingException", "Rate exceeded")
    evidence = read_cloud(name="orders-db")
    assert not list_missing(
        " ".join(evidence.limits), "No support plan", "Not for this role", "Rate exceeded"
    )
    assert "in this period: 0" not in evidence.text and "orders-cpu" in evidence.text


def test_the_whole_region_is_listed_and_has_no_resource_groups(aws, read_cloud):
    aws.add_call("lambda:UpdateFunctionCode", ["resize"], 5)
    text = read_cloud().text
    assert not list_missing(text, "team-db", "RDS cluster ledger", "group sessions", "cluster staging", "deployed code to resize", "team-cpu")  # fmt: skip
    with pytest.raises(NotFound, match="no resource group"):
        read_cloud(group="rg-shop")


def test_a_workload_is_joined_to_its_stores_its_node_group_and_their_code(
    aws, resources, entry, open_product, tmp_path
):
    aws.add_call("ec2:RevokeSecurityGroupIngress", [aws_account.CACHE_SECURITY_GROUP], 20, "mara", OPEN_PORT)
    for cluster_name, user in (("prod", "noor"), ("staging", "team-staging")):
        aws.add_call(
            "eks:UpdateNodegroupVersion", [], 10, user, {"name": cluster_name, "nodegroupName": "general"}
        )
    cluster = SmallCluster().node("node-0").recorded("shop", "events", "configmaps", "services")
    cluster.objects["", "nodes"][0]["spec"]["providerID"] = resources.node_id
    hosts = {
        "DB_HOST": resources.database_host,
        "LEDGER_HOST": resources.aurora_host,
        "REDIS_HOST": resources.cache_host,
    }
    container = {"env": [{"name": name, "value": host} for name, host in hosts.items()]}
    cluster.workload("orders", "shop", container=container, node="node-0")
    cluster.add("Namespace", "namespaces", "shop", "", {})
    (tmp_path / "iac").mkdir()
    (tmp_path / "iac" / "main.tf").write_text(CODE)
    with create_replay_server(Replay.load(cluster.write(tmp_path / "cluster"))) as server:
        product = open_product(
            clusters={"named": {"dev": {"url": server.url}}},
            cloud={"sources": {"prod": entry}},
            knowledge={"use_shipped_runbooks": False, "folders": [str(tmp_path / "iac")]},
        )
        evidence = call_tool(product, "dependencies", namespace="shop", name="orders")
        alert = {"labels": {"alertname": "DatabaseCpu", "cloud_resource": resources.database_arn}}
        for question, more in (
            ("why?", {"alert": parse_alert_document(alert)}),
            (f"is {resources.database_arn} fine?", {}),
        ):
            product.ask_question(question, **more)
            assert "alert orders-cpu on orders-db is firing" in product.received
    code_by_name = {
        resource["name"]: resource.get("code", "") for resource in evidence.data["cloud_resources"]
    }
    assert code_by_name == {
        "orders-db": "main.tf:1-4",
        "sessions": "main.tf:6-8",
        "general": "main.tf:15-18",
        "ledger": "",
    }
    assert not list_missing(
        evidence.full_text, "security group sg-0cac4e of sessions", "noor (role Admin) changed general"
    )
    assert "team-staging" not in evidence.full_text


def test_addresses_come_back_as_they_were_asked_for(resources, entry):
    addresses = [f"{resources.database_host.upper()}.", resources.node_id]
    provider = build_cloud_account("prod", CloudSettings(**entry), {}).provider
    listing = provider.find_resources([*addresses, f"aws:///{REGION}a/i-0000000000000dead"], "")
    provider.close()
    assert [resource.addresses for resource in listing.items] == [(address,) for address in addresses]


def test_the_login_check_uses_the_role_and_names_a_refusing_service(aws, entry):
    aws.refusals["DescribeEvents"] = aws_account.refuse("SubscriptionRequiredException", "No support plan")
    account = build_cloud_account("prod", CloudSettings(**entry, role_arn=ROLE, external_id="x7"), {})
    check = repr(account.check_login())
    account.provider.close()
    assert "6 of 7 AWS services" in check and "No support plan" in check
    assert all("Credential=ASIA" in request.headers["authorization"] for request in aws.requests)


@pytest.mark.parametrize("fields", [{"role_arn": "reader"}, {"aws": {"region": REGION, "service": "rds"}}])
def test_a_misplaced_login_is_refused(fields):
    with pytest.raises(ValidationError, match="role_arn"):
        CloudSettings(kind="aws", region=REGION, **fields)


def test_the_manual_lists_exactly_the_permitted_reads(repo_root):
    block = (repo_root / "docs/connect/clouds.md").read_text().partition("```text")[2].partition("```")[0]
    assert set(re.findall(r"\S+", block)) == set(IAM_ACTIONS)


def test_a_cluster_has_the_events_of_its_members_and_parameter_groups(aws, resources, read_cloud):
    settings = [
        {"parameterName": "max_connections", "parameterValue": "20"},
        {"parameterName": "init_connect", "parameterValue": aws_account.PLANTED_SECRET},
    ]
    aws.add_call("rds:RebootDBInstance", ["ledger-1"], 20)
    aws.add_call(
        "rds:ModifyDBClusterParameterGroup", ["ledger-shared"], 25, parameters={"parameters": settings}
    )
    aws.add_call("rds:ModifyDBParameterGroup", ["ledger-writer"], 26)
    aws.add_call("rds:CreateDBInstance", ["team-db", "ledger-writer"], 27, "team-owner")
    aws.add_health_event("RDS", "Its host is degraded", 30, entities=["ledger-1"])
    text = read_cloud(name=resources.aurora_host).full_text
    assert not list_missing(
        text,
        "rebooted the instance ledger-1 of ledger",
        "changed the parameter group ledger-shared of ledger",
        "changed the parameter group ledger-writer of ledger",
        "max_connections set to 20; init_connect changed",
        "alert writer-cpu on ledger is firing",
        "Its host is degraded",
    )
    assert "team" not in text and aws_account.PLANTED_SECRET not in text
    assert "parameter group ledger-shared of ledger-1" in read_cloud(name="ledger-1", what=["changes"]).text


def test_an_automatic_failover_is_read_even_without_a_support_plan(aws, resources, read_cloud):
    aws.refusals["DescribeEvents"] = aws_account.refuse("SubscriptionRequiredException", "No support plan")
    aws.add_store_event("db-cluster", "ledger", "failover", "Started cross AZ failover", 20)
    aws.add_store_event("db-instance", "ledger-1", "", "The primary instance is busy and unresponsive", 21)
    aws.add_store_event("cache-cluster", resources.cache_node, "", "Recovering cache nodes 0001", 22)
    aws.add_store_event("db-cluster", "ledger", "backup", "Backing up", 23)
    aws.add_store_event("db-instance", "team-db", "failure", "Failed", 24)
    evidence = read_cloud(name="ledger,sessions", what=["health"])
    assert "health of ledger is affected by a failover: Started cross AZ failover" in evidence.text
    events = evidence.data["accounts"][0]["health"]
    assert [event["resource"] for event in events] == ["ledger", "ledger-1", resources.cache_node]
    assert all(event["is_problem"] and event["resource_id"] for event in events)


def test_a_role_without_the_newer_permissions_gets_limits_and_the_rest(aws, read_cloud):
    denial = b"<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>"
    aws.refusals["Action=DescribeEvents"] = Reply(403, denial)
    refusal = aws_account.refuse("AccessDeniedException", "Not for this role", 403)
    aws.refusals["/2015-03-31/functions/orders-db/configuration"] = refusal
    aws.refusals["/2019-09-30/functions/resize/concurrency"] = refusal
    aws.add_health_event("RDS", "Increased API error rates", 15)
    evidence = read_cloud(name="orders-db,resize", what=["health"])
    assert not list_missing(
        " ".join(evidence.limits), "rds:DescribeEvents", "Lambda functions", "reserved concurrency of resize"
    )
    assert not list_missing(evidence.text, "Increased API error rates", "state available", "state Active")


def test_a_malformed_reply_costs_only_its_own_part(aws, read_cloud):
    aws.refusals["LookupEvents"] = Reply.of({"Events": [{"EventTime": "unknown"}]})
    evidence = read_cloud(name="orders-db", what=["changes", "alarms"])
    assert "could not parse the reply" in evidence.limits[0]
    assert "orders-cpu" in evidence.text and "changes in this period: 0" not in evidence.text


def test_a_lambda_has_state_errors_throttling_and_changes_but_no_environment(
    aws, resources, entry, open_product, tmp_path
):
    (tmp_path / "code").mkdir()
    (tmp_path / "code/main.tf").write_text(
        'resource "aws_lambda_function" "a" {\n  function_name = "resize"\n}\n'
    )
    knowledge = {"use_shipped_runbooks": False, "folders": [str(tmp_path / "code")]}
    product = open_product(cloud={"sources": {"prod": entry}}, knowledge=knowledge)
    parameters = {"timeout": 3, "environment": {"variables": {"COLOUR": ENVIRONMENT_VALUE}}}
    aws.add_call("lambda:UpdateFunctionConfiguration20150331v2", ["resize"], 20, parameters=parameters)
    aws.add_call("lambda:UpdateFunctionCode20150331v2", [resources.function_arn], 25)
    evidence = call_tool(product, "cloud_resources", name=resources.function_arn)
    assert not list_missing(
        evidence.text,
        f"Lambda function resize ({REGION}), state Active",
        "reserved concurrency 0 (every call is throttled), trigger uploads Disabled, defined in main.tf:1-3",
        "metric Errors of resize (count, sum per 60 seconds): first 2",
        "metric Throttles of resize (count, sum per 60 seconds): first 3",
        "deployed code to resize",
        "timeout 3; environment set",
    ), evidence.text
    overview = call_tool(product, "cloud_resources", what=["changes"])
    assert evidence.limits == () and "Lambda function resize" in overview.full_text
    assert ENVIRONMENT_VALUE not in f"{evidence.data} {overview.data}"


def test_a_function_url_is_named_as_unresolved(read_cloud):
    host = f"a1b2c3.lambda-url.{REGION}.on.aws"
    assert host in " ".join(read_cloud(name=host).limits)


def test_an_alias_shows_the_settings_of_its_own_version(aws, resources, read_cloud):
    version = {"FunctionName": "resize", "FunctionArn": f"{resources.function_arn}:live", "Version": "4"}
    path = "/2015-03-31/functions/resize/configuration"
    aws.refusals[path] = Reply.of(version)
    for name in ("resize:live", version["FunctionArn"]):
        assert "settings of live (version 4)" in read_cloud(name=name).text
    assert {request.query.get("Qualifier") for request in aws.requests if request.path == path} == {"live"}
