"""Word lists, and functions that extract the meaningful words of a question.

`COMMON_QUESTION_WORDS` are common words in operations questions. They never match a part of an object name.
They match a whole name only where the sentence uses them as a name.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

_WORD_PATTERN = re.compile(r"[^\W_](?:[\w.-]*[^\W_])?")


def parse_word_set(text: str) -> frozenset[str]:
    """Split a whitespace-separated word list into a set."""
    return frozenset(text.split())


COMMON_QUESTION_WORDS = parse_word_set("""
    utc a aber about above access across active actually added after again ago alert alerts all almost already also
    always am an ancient and another any anybody anyone anything anyway anyways app apparently application apps
    are arent around as asap ask at atm attempts auch auf aus available away back bad basically be because been
    before behind bei being below best better between big both break breaks broke broken btw build busy but by
    call can cannot cant cause caused causes change changed changes changing check come comes command con config
    configuration configured connect connected connection container containers could coz cpu crash crashed
    crashes crashing created current currently customer customers cuz damn dans das data date day days dead
    default del delete deploy deployed deploying deploys der des describe did didnt die died dies different disk
    do does doesnt doing done dont down drain due during each earlier easiest easy early eating eats edit ein eine else end
    ended enough error errors est even ever every everybody everyone everything exist exists explain fail failed
    failing fails failure failures fast faster fastest fault few file files find fine finish finished fire first fix fixed
    folks for force found friday fridays from full gerade get gets getting give given go goes going gone gonna
    good got gpu gpus green guys haben had handle happen happened happening happens hard has hasnt hat have he
    health healthy heck hello help here hey hi high history home host hosts hour hours how hurts i id idea if im
    debug diagnose highest investigate through top triage troubleshoot
    image images important in incident info information inside instead into investigate is isnt issue issues ist
    it its itself ive just keep keeps kill killed know known large las last late lately later latest least left
    les less let lets like limit limits line lines list listed live load local log logged logging logs lol long
    look looking looks los lost lot lots low made main make makes many matter may maybe me mean means meanwhile
    mem memory message messages middle midnight might minute minutes miss missing mit mode model modell models
    moment monday mondays monitor monitoring monitors more morning most much must my nach name named names need
    needs never new newest next nicht night nite no nobody noch none noon normal not nothing notice now number
    oder of off offline ok okay old oldest on once one ones only onto open or order other others our ours out
    outage output over overall own owner owns page paged para part pas past people per percent performance
    person place please pls plz point por possible pour ppl present previous probably problem problems
    prod production pull put que question qui quick quicker quickest quickly ram ran rate read ready real really reason recent
    recently red related release released remove report request requested requests required reset resource
    resources respond response restart restarted restarting restarts result return returns revert right rn roll
    rollback rolled rolling rollout root run running runs safe safest same saturday say says scale scaled schon see
    seem seems seen send sent serve server servers set setting settings setup several shall she should show simple simplest
    since sind single size slow small smth so some somebody somehow someone something sont soon sorry start
    started starting starts state status stay sth still stop stopped stops strange stuck stuff such sudden
    suddenly sunday sur sure system take taken tbh team tell terminated test text than thank thanks that thats
    the their them then there these they thing things think this tho those though thru thursday thursdays thx
    time times to today together tomorrow tonight tonite too total touched triage tries trouble true try trying
    tuesday turn two type ugh um una und under une unhealthy unknown uno until up update updated us usage use
    used user users uses using value values version very view von wait waiting wake wanna want wants warning was
    wasnt watch way we wednesday week weeks weird well went werden were what whats when where which while who
    whole whom whose why will wird with within without wont work working works worried worry worse worst would
    site website platform product everywhere nightly daily weekly evening afternoon overnight alright alive burning
    anymore attention bounce breakage bug buggy complain complains complaining complaints degraded dying erroring
    flaky hang hangs hanging idea ideas loading loads overview properly quarter half recover recovered shows summary
    super thrown throwing throws unavailable unreachable versus vs wont says told seeing saw shape smoothly situation
    hows wheres whos havent couldnt shouldnt wouldnt affected affect affects impact impacted lose losing rerun retry undo
    resume reboot redeploy downgrade raise increase bump uncordon cordon cordoned suspended resolved sorted stable happy
    serving online reachable sick acting maxed expire expires expired causing experiencing symptom fixes helps solve
    responsible oncall ping contact workaround steps step ship shipped succeed succeeded successful successfully completed
    pending crashloopbackoff crashlooping oom oomkilled evicted urgent besides apart
    wrong yes yesterday yet you your zu
""")
KIND_WORDS = parse_word_set("""
    claim cluster clusters cm configmap configmaps cron cronjob cronjobs daemonset daemonsets deploy deployment
    deployments dienst dienste endpoint endpoints event events hpa ingress ingresses job jobs k8s knoten kubectl
    kubernetes machine machines namespace namespaces node nodes ns po pod pods pv pvc pvcs quota replica
    replicas replicaset replicasets secret secrets service services statefulset statefulsets sts svc volume
    volumes workload workloads
""")
FUNCTION_WORDS = parse_word_set("""
    a about actually after again ago all also am an ancient and any anyway anyways apparently are as asap at atm
    basically be because been before being btw but by can cannot cant could coz cuz damn did do does doesnt
    doing dont each earlier fire folks for from get gets getting give go goes going gonna got guys had has have
    he heck her here him his how i if im in into is isnt it its just lately let like lol many may me mean means
    meanwhile might more much must my need nite no not now of off ok on one only or our out please pls plz ppl
    right rn same say see set she should show since smth so some somehow sth still stuff such suddenly tbh tell
    than thank thanks that the their them then there these they thing things this tho those thru thx to tonite
    too ugh us very wanna want was we were what whats when where which while who whom whose why will with would
    yes yet you your two three four five six seven eight nine ten eleven twelve
""")
"""Stop words, which have no meaning of their own."""


_MAX_TOPIC_WORDS = 12
_SYNONYMS = {
    word: group
    for group in parse_word_set("""
        mail|email|smtp queue|backlog|lag database|db|postgres|mysql|sql cache|redis|memcached login|signin|auth|sso|sign
        picture|image|photo retry|retries|attempts maximum|max minimum|min certificate|cert|tls|x509 disk|storage|volume
        gpu|cuda|nvidia memory|mem|ram cleanup|purge|prune version|revision|tag host|hostname|url|server|address resize|expand|expansion
        production|prod staging|stage enable|enabled|turn
    """)
    for word in group.split("|")
}


def tokenize_text(text: str) -> tuple[str, ...]:
    """Split a text into lowercase words without apostrophes."""
    return tuple(_WORD_PATTERN.findall(text.lower().replace("'", "").replace("’", "")))


def extract_content_words(text: str) -> tuple[str, ...]:
    """Return the meaningful words of a text.

    Stop words, duplicates and words of one or two characters are omitted.
    """
    words = tokenize_text(text)
    return tuple(dict.fromkeys(word for word in words if word not in FUNCTION_WORDS and len(word) > 2))


def select_topic_words(words: Sequence[str]) -> tuple[str, ...]:
    """Return up to `_MAX_TOPIC_WORDS` words that are specific to the topic.

    Common question words and words for Kubernetes kinds are omitted.
    """
    return tuple(word for word in words if word not in COMMON_QUESTION_WORDS and word not in KIND_WORDS)[
        :_MAX_TOPIC_WORDS
    ]


def list_synonyms(word: str) -> tuple[str, ...]:
    """Return a word's group of synonyms in the operations field, or just the word if it has none.

    A plural gets the group of its singular. For a word with one hyphen, return its spellings without and with
    the hyphen.
    """
    group = _SYNONYMS.get(word) or _SYNONYMS.get(word.removesuffix("s"), word)
    return (word.replace("-", ""), word) if word.count("-") == 1 else tuple(group.split("|"))
