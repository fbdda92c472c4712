"""The table of programs whose effects are known.

A rule for a particular command comes first. Programs of the form `program noun verb` are then judged by the verb.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.llm.commands.effects.model import (
    Effect,
    EffectRule,
    Judgement,
    apply_first_rule,
    quote_name,
)

_TERRAFORM = r"(?:terraform|tofu|terragrunt)(?: -\S+| run-all| run)*"
_GIT = r"git(?: -[Cc] \S+| --\S+)*"
_HTTP = r"(?:curl|wget|http)"
_STATE_LOSS = "removes or overwrites Terraform's record of resources, or the lock that protects it"
_RULES = (
    EffectRule(rf"{_TERRAFORM} (?:destroy|apply .*-destroy)", Effect.DESTROYS, "destroys all resources of the Terraform state, with any data in them"),
    EffectRule(rf"{_TERRAFORM} (?:state (?:rm|push)|workspace delete)", Effect.DESTROYS, _STATE_LOSS, needs_target=True),
    EffectRule(rf"{_TERRAFORM} force-unlock", Effect.DESTROYS, _STATE_LOSS, affects_data=False),
    EffectRule(rf"{_TERRAFORM} apply", Effect.CHANGES, "applies the whole plan, including whatever it destroys"),
    EffectRule(rf"{_TERRAFORM} (?:plan|validate|output|init|graph|providers|state pull)", Effect.READS),
    EffectRule(rf"{_GIT} push.* (?:-f|--force[\w-]*|--mirror|--delete|-d|[+:]\S+)", Effect.DESTROYS, "overwrites or deletes a remote branch, with other people's commits"),
    EffectRule(rf"{_GIT} (?:reset.* --hard|clean(?!.* -\w*n)|checkout.* (?:--|\.|-f)|restore(?! --staged)|stash (?:drop|clear)|branch.* -D|filter-\w+)", Effect.DESTROYS, "discards work that was not committed or not pushed"),
    EffectRule(rf"{_GIT} (?:log|show|diff|status|blame|grep|fetch|rev-parse|ls-\w+|clean)", Effect.READS),
    EffectRule(rf"{_GIT} (?:add|commit|push|pull|revert|checkout|switch|merge|rebase|cherry-pick|clone|tag|branch|stash|reset|restore|rm)", Effect.CHANGES),
    EffectRule(r"helm.*? (?:uninstall|delete|del|un)", Effect.DESTROYS, "deletes the release's objects and history, and may delete its volume claims", needs_target=True),
    EffectRule(r"az group delete", Effect.DESTROYS, "deletes the resource group with every resource and all data in it", needs_target=True),
    EffectRule(r"az deployment .*--mode[ =][Cc]omplete|argocd .*--prune", Effect.DESTROYS, "deletes the resources that the code does not list", affects_data=False),
    EffectRule(r"(?:rsync|aws .*sync|gcloud .*rsync) .*--delete[\w-]*|gsutil .*rsync.* -d|rclone sync", Effect.DESTROYS, "deletes the files at the destination that the source lacks"),
    EffectRule(r"(?:docker|podman)[ -]compose.* down.* (?:-v|--volumes)", Effect.DESTROYS, "deletes the volumes with their data"),
    EffectRule(r"kafka-consumer-groups(?=.* --execute).* --reset-offsets", Effect.DESTROYS, "overwrites the group's offsets, so that messages are skipped or processed again"),
    EffectRule(r"kafka-consumer-groups.* --reset-offsets", Effect.READS),
    EffectRule(r"kafka-delete-records|kafka-configs.* --add-config.*retention\.\w+", Effect.DESTROYS, "deletes the messages beyond the new limit"),
    EffectRule(r"(?:rabbitmqctl|kubeadm|talosctl).* (?:force_)?reset|patronictl.* reinit", Effect.DESTROYS, "erases the node's data and its place in the cluster"),
    EffectRule(r"mlflow gc", Effect.DESTROYS, "erases the deleted runs and their artifacts for good"),
    EffectRule(r"rm(?: -\S+)*+(?!.*\.\.)((?: /tmp/\S++)++)$", Effect.DESTROYS, "deletes {} for good", affects_data=False),
    EffectRule(r"(?:rm|shred|unlink)(?: -\S+)* (.+)", Effect.DESTROYS, "deletes {} for good", needs_target=True),
    EffectRule(r"find.* -delete|journalctl.* --vacuum-\w+", Effect.DESTROYS, "deletes the matching files for good"),
    EffectRule(r"truncate -.*|cp /dev/null|dd.* of=(?!/dev/null)\S+", Effect.DESTROYS, "overwrites the content of the file or disk"),
    EffectRule(r"(?:mkfs[.\w]*|mkswap|wipefs|blkdiscard|[lp]vremove|vgremove|lvreduce) .+", Effect.DESTROYS, "erases the data on the disk or volume"),
    EffectRule(r"dropdb .+|pg_restore.* (?:--clean|-c)|mongorestore.* --drop|flyway.* clean", Effect.DESTROYS, "drops the present data of the database"),
    EffectRule(r"pg_resetwal .+", Effect.DESTROYS, "discards the write-ahead log, with committed transactions"),
    EffectRule(r"ip6?tables.* (?:-F|--flush)|crontab.* -r", Effect.DESTROYS, "deletes all rules or entries", affects_data=False),
    EffectRule(rf"{_HTTP} .*(?:DELETE|_delete_by_query|delete_series)", Effect.DESTROYS, "deletes the data at that address"),
    EffectRule(rf"{_HTTP}.*(?:POST|PUT|PATCH| -[a-zA-Z]*[dFT]| --(?:data|json|form|post|upload)[\w-]*)", Effect.UNKNOWN, "this request"),
    EffectRule(r"awk .*system\(.*", Effect.UNKNOWN, "the command inside awk"),
    EffectRule(r"reboot|shutdown|poweroff|p?kill|killall", Effect.CHANGES, "interrupts running work"),
    EffectRule(r"(?:sed|yq).* (?:-i\S*|--in-?place)|sysctl .*=.*|cp|mv|ln|mkdir|touch|chmod|chown|tee|tar|gzip|scp|rsync|interlock", Effect.CHANGES),
    EffectRule(
        rf"{_HTTP}|cat|ls|head|tail|less|[ez]?grep|rg|ag|ack|man|tldr|awk|sed|jq|yq|sort|uniq|wc|cut|tr|column|diff|base64|echo|printf|date|sleep|cd|pwd"
        r"|export|set|read|true|exit|test|\[+|:|printenv|which|id|whoami|hostname|uname|df|du|free|top|ps|pgrep|uptime|lsof|lsblk|stat|find|seq"
        r"|dmesg|journalctl|sysctl|\w+stat|ss|dig|nslookup|host|getent|ping|traceroute|mtr|tcpdump|nc -\w*z\w*|openssl (?:x509|s_client|verify)"
        r"|sha\d+sum|stern|kustomize build|pg_isready|pg_dump\w*|mysqldump|nvidia-smi$|rabbitmq-diagnostics|nginx -[tT]"
        r"|cilium monitor|hubble observe|logcli (?:query|instant-query|labels|series)",
        Effect.READS,
    ),
)  # fmt: skip
_VERB_PROGRAM_PATTERN = re.compile(
    r"aws|az|gcloud|gsutil|bq|eksctl|doctl|helm|helmfile|flux|argocd|argo|velero|istioctl|linkerd|cilium|cmctl|kubeadm|kind"
    r"|docker|docker-compose|podman|crictl|ctr|nerdctl|etcdctl|consul|nomad|vault|rabbitmqctl|rabbitmqadmin|kafka-[\w-]+|rpk|nats"
    r"|terraform|tofu|terragrunt|pulumi|cdk|systemctl|service|gh|glab|databricks|ceph|rbd|zfs|zpool|mc|rclone|restic|nodetool"
    r"|patronictl|mysqladmin|promtool|amtool|apt|apt-get|dnf|yum|celery|airflow"
)
_DATA_DELETION_PATTERN = re.compile(
    r"(?:aws.* s3|gcloud.* storage|gsutil|bq|mc|rbd|databricks fs)(?: -\S+)* r[mb] |(?:zfs|zpool|pulumi|cdk) destroy "
    r"|aws.* delete-(?:db-instance|db-cluster|table|volume|[\w-]*snapshot|file-system|objects?) "
    r"|(?:az|gcloud).* (?:disks?|snapshots?|db|databases?|sql instances|[\w-]*server|storage \w+) delete(?:-batch)? "
    r"|(?:docker|podman) volume |(?:kafka-topics|rclone|restic|mysqladmin) |etcdctl.* del |rabbitmqctl.* \w+_queue "
)
"""Matches the deletions of these programs that are known to reach stored data. The others rest on a verb alone."""
VERB_PATTERN_BY_EFFECT = {
    Effect.DESTROYS: r"(?:batch-|force[-_])?(?:delete|del|destroy|terminate|purge|prune|rm|rmi|rb|remove|uninstall|drop|flush|wipe|erase|forget|truncate|deregister|schedule-key-deletion)",
    Effect.CHANGES: r"create|update|upgrade|install|set|put|add|apply|edit|patch|modify|alter|scale|resize|restart|reboot|reload|start|stop|enable|rollback|sync|reconcile|suspend|resume|import|cp|push|pull|login|tag|renew|defrag|switchover|save",
    Effect.READS: r"get|list|ls|ps|show|describe|status|logs|tail|history|diff|inspect|info|version|view|read|check|analyze|template|lint|top|stats|df|images|health|lookup|filter|is-active|\w+[-_]status",
}  # fmt: skip
_REHEARSAL_FLAGS = frozenset(
    {"--dry-run", "--dry_run", "--dryrun", "--dry-run=client", "--dry-run=server", "--help", "-help"}
)
_SHORT_REHEARSAL_PROGRAMS = ("rsync", "rclone", "make")


def is_rehearsal(program: str, arguments: Sequence[str]) -> bool:
    """Return whether a flag makes the command only show what it would do. For some programs, that is `-n`."""
    short_flags = "".join(argument for argument in arguments if re.fullmatch(r"-[A-Za-z]+", argument))
    has_short_flag = program in _SHORT_REHEARSAL_PROGRAMS and "n" in short_flags
    return has_short_flag or not _REHEARSAL_FLAGS.isdisjoint(arguments)


def has_verb_syntax(program: str) -> bool:
    return _VERB_PROGRAM_PATTERN.fullmatch(program) is not None


def judge_program(program: str, arguments: Sequence[str]) -> Judgement | None:
    """Return the effect of a command, or None if the table does not cover it."""
    command = " ".join([program, *arguments])
    judgement = _judge_terraform_targets(command) or apply_first_rule(_RULES, command)
    if judgement is None and has_verb_syntax(program):
        judgement = _judge_verb(program, arguments)
    if judgement and is_rehearsal(program, arguments):
        return Judgement(Effect.READS)
    return replace(judgement, command=command) if judgement and judgement.consequence else judgement


def _judge_terraform_targets(command: str) -> Judgement | None:
    """Judge a command that destroys only some resources. Their addresses do not say whether they hold data."""
    if re.match(rf"{_TERRAFORM} (?:destroy|apply .*-destroy)", command):
        addresses = re.findall(r" --?target[= ](\S+)", command)
        consequence = "destroys {} and what depends on that"
    else:
        pattern = (
            r" --?replace[= ](\S+)"
            if re.match(f"{_TERRAFORM} apply", command)
            else rf"^{_TERRAFORM} taint(?: -\S+)* ([^-\s]\S*)"
        )
        addresses = re.findall(pattern, command)
        consequence = "has Terraform destroy {} and create it again"
    if not addresses:
        return None
    consequence = consequence.format(", ".join(map(quote_name, addresses)))
    return Judgement(Effect.DESTROYS, f"{consequence}; data in it may be lost", is_loss_likely=False)


def _judge_verb(program: str, arguments: Sequence[str]) -> Judgement | None:
    """Judge by the first verb. A plain destructive verb counts anywhere, because nouns can look like verbs."""
    if program.startswith("kafka-"):
        arguments = [argument.removeprefix("--") for argument in arguments]
    verbs = [
        (effect, argument)
        for argument in arguments
        for effect, pattern in VERB_PATTERN_BY_EFFECT.items()
        if re.fullmatch(rf"(?:{pattern})(?:[-_][a-z_-]+)?", argument)
    ]
    for index, (effect, verb) in enumerate(verbs):
        # AWS names a service before each verb, and `logs` is one of them.
        if effect is Effect.DESTROYS and (index == 0 or verb.isalpha() or program == "aws"):
            consequence = f"removes what {quote_name(verb)} selects in {program}, with any data in it"
            deletion = _DATA_DELETION_PATTERN.match(" ".join([program, *arguments, ""]))
            if deletion:
                return Judgement(effect, "deletes stored data", affects_data=True)
            return Judgement(effect, consequence, affects_data=False)
    return Judgement(verbs[0][0]) if verbs else None
