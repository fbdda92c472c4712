"""Words that people ask with. As a part of a name they point to no object; as a whole name only in the place of one."""

from __future__ import annotations


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


ASKED = _words("""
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
    look looking looks los lost lot lots low lunch made main make makes many matter may maybe me mean means meanwhile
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
    wrong yes yesterday yet you your zu
""")
KIND_WORDS = _words("""
    claim cluster clusters cm configmap configmaps cron cronjob cronjobs daemonset daemonsets deploy deployment
    deployments dienst dienste endpoint endpoints event events hpa ingress ingresses job jobs k8s knoten kubectl
    kubernetes machine machines namespace namespaces node nodes ns po pod pods pv pvc pvcs quota replica
    replicas replicaset replicasets secret secrets service services statefulset statefulsets sts svc volume
    volumes workload workloads
""")
FUNCTION_WORDS = _words("""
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
"""Words without a meaning of their own."""

NO_SLIPS = _words("""
    alter amber beast black blow booth broker case cases cash clause clauses cold contained contains corn crown dosing dried
    drone east exit exits feast filed flies form fund grade heard heath ideal issuer latter launch lies linen liner liver
    maker modes moist noting older pace pager palace party place rally realm rest robot ruins sale scaler scent serves
    settling spend spent star stars stated stats statue stranger struck surge tank tanks theme thin thought ties
    tough vale waist wheat width comet dose doses drown fibre filing fined finnish lotus makers mourning notch ounce
    outrage paste ponds seize spoon statues stray thorough tires tribes tying usher wired
""")
"""Words of their own that are a letter or two away from one that people ask with."""
