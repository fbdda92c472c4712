"""Word tables for questions about a cluster: kinds, states, settings, attributes and filler words.

The tables hold single words, not phrases. The parser combines the words, and accepts a question only if it
recognises every word.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from interlock.core.text.wording import split_into_word_set


def _parse_synonym_table(text: str) -> dict[str, str]:
    """Parse lines of the form `meaning: word word` into a mapping from each word to its meaning."""
    rows = (line.partition(":") for line in text.strip().splitlines())
    return {word: meaning.strip() for meaning, _, synonyms in rows for word in synonyms.split()}


CANONICAL_SPELLINGS: Mapping[str, str] = {
    r"service accounts?": "serviceaccount",
    r"config[ -]maps?": "configmap",
    r"cron[ -]jobs?": "cronjobs",
    r"stateful[ -]sets?": "statefulsets",
    r"daemon[ -]sets?": "daemonsets",
    r"replica[ -]sets?": "replicasets",
    r"storage[ -]class(?:es)?": "storageclasses",
    r"resource[ -]quotas?": "resourcequotas",
    r"(?:persistent[ -])?volume[ -]claims?": "pvcs",
    r"persistent[ -]volumes?": "pvs",
    r"horizontal pod autoscalers?|auto[ -]?scalers?": "hpas",
    r"hang(?:s|ing)? in pending": "stuck in pending",
    r"crash[ -]?loop(?:ing|s|ed)?(?:[ -]?back[ -]?off)?": "crashloopbackoff",
    r"image[ -]?pull[ -]?back[ -]?off|err[ -]?image[ -]?pull": "imagepullbackoff",
    r"out[ -]of[ -]memory|oom[ -]?killed|oomed|ooms?\b": "oomkilled",
    r"(?:roll(?:ed|ing|s)?|went) ?out|roll-?outs?": "rollout",
    r"not[ -]ready|notready|unready": "not ready",
    r"un-?scheduled|unschedulable": "unschedulable",
    r"can not|cannot|unable to|fail(?:s|ed|ing)? to": "not",
    r"(?:more than|at least) once|at all": "once",
    r"no longer": "not",
    r"most recent(?:ly)?": "newest",
    r"re-?starting": "restarting",
    r"(?:kubelet|kubernetes) version": "version",
    r"max(?:ed)? out|at (?:its |their |the )?(?:max|maximum|limit|ceiling)(?: replicas)?": "maxed",
    r"end-?points?": "endpoints",
    r"can't|cant|won't": "not",
    r"(is|are|was|were|do|does|did|has|have|had)n'?t": r"\1 not",
}
"""The canonical word for each pattern of alternative spellings.

The replacement happens before the text is split into words.
"""

KINDS = _parse_synonym_table("""
pods: pod pods po
deployments: deployment deployments deploy
statefulsets: statefulset statefulsets sts
daemonsets: daemonset daemonsets ds
replicasets: replicasets rs
workloads: workload workloads app apps application applications
services: service services svc
nodes: node nodes machine machines worker workers
namespaces: namespace namespaces ns
jobs: job jobs
cronjobs: cronjob cronjobs cj
configmaps: configmap configmaps cm
secrets: secret secrets
ingresses: ingress ingresses
resourcequotas: quota quotas resourcequotas
persistentvolumes: pv pvs
persistentvolumeclaims: pvc pvcs claim claims
horizontalpodautoscalers: hpa hpas
serviceaccounts: serviceaccount serviceaccounts sa
storageclasses: storageclasses
""")
REFERENCEABLE_KINDS: Mapping[str, str] = {
    "configmaps": "configmap",
    "secrets": "secret",
    "persistentvolumeclaims": "persistentvolumeclaim",
    "serviceaccounts": "serviceaccount",
}
ROLLOUT_KINDS = split_into_word_set("deployments statefulsets daemonsets workloads")

STATE_CONDITIONS: Mapping[str, tuple[str, str, str | bool]] = {
    "pending": ("status", "is", "Pending"),
    "crashloopbackoff": ("status", "is", "CrashLoopBackOff"),
    "imagepullbackoff": ("status", "any of", "ImagePullBackOff,ErrImagePull"),
    "evicted": ("status", "is", "Evicted"),
    "completed": ("status", "any of", "Completed,Complete"),
    "succeeded": ("status", "any of", "Completed,Complete"),
    "terminating": ("status", "is", "Terminating"),
    "failed": ("phase", "is", "Failed"),
    "oomkilled": ("ended by", "has", "OOMKilled"),
    "ready": ("ready", "is", True),
    "unavailable": ("ready", "is", False),
    "degraded": ("ready", "is", False),
    "cordoned": ("cordoned", "is", True),
    "unschedulable": ("cordoned", "is", True),
    "suspended": ("suspended", "is", True),
    "paused": ("suspended", "is", True),
    "bound": ("bound", "is", True),
    "unbound": ("bound", "is", False),
    "maxed": ("at maximum", "is", True),
    "default": ("default", "is", True),
}
"""The query condition that each state word means.

`KINDS_BY_ATTRIBUTE` lists the kinds to which each attribute applies.
"""
STATE_SYNONYMS = _parse_synonym_table("""
crashloopbackoff: crashing crashes crash crashed
failed: failing fail fails error errored
completed: complete finished done
suspended: suspend
oomkilled: oomkill
maxed: maximum max
imagepullbackoff: unpullable
""")
KINDS_BY_ATTRIBUTE: Mapping[str, frozenset[str]] = {
    "status": split_into_word_set("pods jobs persistentvolumeclaims persistentvolumes nodes namespaces"),
    "phase": split_into_word_set("pods jobs"),
    "ended by": split_into_word_set("pods"),
    "ready": split_into_word_set("pods nodes workloads deployments statefulsets daemonsets"),
    "cordoned": split_into_word_set("nodes"),
    "suspended": split_into_word_set("cronjobs"),
    "bound": split_into_word_set("persistentvolumeclaims persistentvolumes"),
    "at maximum": split_into_word_set("horizontalpodautoscalers"),
    "default": split_into_word_set("storageclasses"),
    "endpoints": split_into_word_set("services"),
    "restarts": split_into_word_set("pods"),
    "missing": split_into_word_set("pods deployments statefulsets daemonsets workloads cronjobs jobs"),
    "tag": split_into_word_set("pods deployments statefulsets daemonsets workloads cronjobs jobs"),
    "image": split_into_word_set("pods deployments statefulsets daemonsets workloads cronjobs jobs"),
    "node": split_into_word_set("pods"),
    "version": split_into_word_set("nodes"),
    "minutes": frozenset(KINDS.values()),
    "owner": split_into_word_set("pods jobs"),
    "finished": split_into_word_set("pods"),
}
DEFAULT_KIND_BY_ATTRIBUTE: Mapping[str, str] = {
    "cordoned": "nodes",
    "suspended": "cronjobs",
    "at maximum": "horizontalpodautoscalers",
}

NEGATIONS = split_into_word_set("not no without lack lacks lacking missing never non none absent unset")
RESOURCES = _parse_synonym_table("memory: memory mem ram\ncpu: cpu")
SETTINGS = _parse_synonym_table("limit: limit limits\nrequest: request requests")
PROBES = _parse_synonym_table("readiness probe: readiness\nliveness probe: liveness\nstartup probe: startup")
RESTART_WORDS = split_into_word_set("restart restarts restarted restarting restartcount rebooted")
IMAGE_WORDS = split_into_word_set("image images tag tags tagged")
VERSION_WORDS = split_into_word_set("version versions release kubelet")
CHANGE_WORDS = split_into_word_set(
    "change changed changes rollout deployed deploys deployment-changes released releases updated modified scaled edited"
)
CHANGE_TOPIC_WORDS = CHANGE_WORDS | split_into_word_set(
    "revision revisions history difference deployment rollback deploy release"
)
CREATION_WORDS = split_into_word_set("created started born launched")
USE_WORDS = split_into_word_set("use uses used using mount mounts mounted mounting reference references referenced referencing depend depends "
             "depending rely relies consume consumes consumed need needs read reads")  # fmt: skip
RUN_WORDS = split_into_word_set("run runs ran running")
PLACEMENT_WORDS = split_into_word_set(
    "sit sits live lives placed scheduled located hosted hosts host land landed"
)
HIGHEST_WORDS = split_into_word_set("most highest max top largest biggest")
LOWEST_WORDS = split_into_word_set("fewest least lowest smallest")
OLDEST_WORDS = split_into_word_set("oldest longest")
NEWEST_WORDS = split_into_word_set("newest youngest latest")
GROUPING_WORDS = split_into_word_set("per each every breakdown by grouped split")
MINUTES_BY_UNIT: Mapping[str, int] = {
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), 1),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), 60),
    **dict.fromkeys(("d", "day", "days"), 1440),
    **dict.fromkeys(("w", "week", "weeks"), 10_080),
}
ATTRIBUTE_BY_WORD = _parse_synonym_table("""
replicas: replicas replica
age: age old
rollout: rollout deployed updated released
node: node nodes where
last run: ran
schedule: schedule
service account: serviceaccount
labels: label labels
backend: point points backend backends route routes routed routing
hosts: hostname hostnames
selector: selector selects select
ports: port ports listen listens listening
keys: key keys
type: type
used: used usage use left
status: status state
storage class: storageclasses
size: size big large
maximum: maximum
minimum: minimum min
owner: owner owns
""")
"""The attribute of a named object that each word asks for."""
FILLER_WORDS = split_into_word_set(
    "a an the is are was were am be been being do does did have has had having there exist exists existing and or what "
    "which who whose list show give me us all any of on at to for with currently current right now across total overall we our you "
    "please tell can could get display print that it its their they them this these those than still so far altogether "
    "whole entire cluster here right many much how number count often times time kind find name names one ones "
    "something anything anyone things carry carries carrying belong belongs belonging set sets setting configured defined "
    "comes come every labelled specify specified specifies want wants wanted under i be if when as last before previous previously former own in "
    "from inside within via held hold holds holding inside amount sum currently present just ever only once see my into "
    "actually also already by today's both got want pull pulling pulled fetch make made newest-first order sorted recently "
    "container containers object objects happened happen yet resource resources back most, recent"
)
PRONOUNS = split_into_word_set("it its they their them he she")
POLITE_WORDS = split_into_word_set(
    "please can could would you kindly and also so ok okay hey hi then now but"
)
QUESTION_START_WORDS = (
    split_into_word_set(
        "how what which who whose whom when where why is are was were am do does did has have had list show give get tell count "
        "number top any find display print name describe total breakdown all on in at from under by of for"
    )
    | HIGHEST_WORDS
    | LOWEST_WORDS
    | OLDEST_WORDS
    | NEWEST_WORDS
)
"""Words that can start a question. A kind can start a question too.

Text that starts with any other word may be a request for an action, so it is not parsed as a question.
"""


WORDS_BEFORE_NAME = split_into_word_set("of for does do did to under by named called")
SINGULAR_KIND_WORDS = split_into_word_set(
    "pod deployment statefulset daemonset service node namespace job cronjob configmap secret ingress quota pvc claim pv hpa "
    "serviceaccount workload app application machine worker cronjobs statefulsets daemonsets hpas pvcs pvs"
)
"""Kind words that can follow a name.

Some are plurals, because `CANONICAL_SPELLINGS` produces the plural form.
"""
MODAL_VERBS = split_into_word_set("can could should would will might may must shall")
TIME_WINDOW_WORDS = split_into_word_set("last past ago than this within")
AGE_WORDS = split_into_word_set("older younger newer new age old")
PREVIOUS_WORDS = split_into_word_set("before previous previously former formerly")
DEFINITION_WORDS = split_into_word_set("defined configured set specified")
CHANGE_TYPE_BY_WORD = _parse_synonym_table("""
rollout: rollout deployed deploys released releases
scaling: scaled
edit: edited
""")
GROUP_ATTRIBUTE_BY_WORD = _parse_synonym_table("""
namespace: namespace namespaces
node: node nodes
status: status state
image: image images
owner: deployment workload owner
phase: phase
type: type
storage class: storageclasses
tag: tag
""")
CLUSTER_SCOPED_KINDS = split_into_word_set("nodes namespaces persistentvolumes storageclasses")
ALWAYS_ACCEPTED_WORDS = (
    FILLER_WORDS | NEGATIONS | GROUPING_WORDS | PLACEMENT_WORDS | frozenset(KINDS) | PRONOUNS
) - {"more", "long"}  # fmt: skip
KNOWN_WORDS = (
    FILLER_WORDS | NEGATIONS | RESTART_WORDS | IMAGE_WORDS | VERSION_WORDS | CHANGE_WORDS | CREATION_WORDS | USE_WORDS | RUN_WORDS | PLACEMENT_WORDS | HIGHEST_WORDS | LOWEST_WORDS | OLDEST_WORDS | NEWEST_WORDS
    | GROUPING_WORDS | MODAL_VERBS | TIME_WINDOW_WORDS | AGE_WORDS | PREVIOUS_WORDS | PRONOUNS
    | {*KINDS, *STATE_CONDITIONS, *STATE_SYNONYMS, *RESOURCES, *SETTINGS, *PROBES, *ATTRIBUTE_BY_WORD, *MINUTES_BY_UNIT}
    | {"why", "endpoints", "probe", "probes", "long", "more", "less", "fewer", "over", "who", "where", "everything"}
)  # fmt: skip
"""Words that have a meaning of their own.

Such a word counts as a name only in a position that requires a name.
"""


def normalize_spellings(text: str) -> str:
    """Return `text` in lower case, with each term in its canonical spelling."""
    lowered_text = re.sub(r"[`\"“”]|(?<=\w)'s\b|’s\b", "", text.lower().replace("’", "'"))
    for pattern, replacement in CANONICAL_SPELLINGS.items():
        lowered_text = re.sub(rf"(?<![\w.=/-])(?:{pattern})(?![\w=/-])", replacement, lowered_text)
    return lowered_text
