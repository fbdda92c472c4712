# The threads of a working day. The cluster has one Deployment, so a request for a note stands for each change.
#
# A step is `alert: NAME`, or `ana`, `bo` or `cy` with a message.
#   model:    the fields of `Script`. With `is_held`, the next message arrives while the model thinks.
#   requests: the model requests this note.
#   file:     the name and the text of an attachment.
#   approves: this person approves the open request, which then runs.
#   open:     the notes of the open requests.
#   result:   a part of the last tool's result.
#   replies:  a part of each new reply. The default is one reply.
#   hears:    texts that the model must get.
#   changes:  the notes of all requests so far.
# After the first answer, a message whose script calls no tool must read nothing from the cluster.
merchants:
  - ana: "@interlock hey, support says some merchants are seeing failed payments this morning, anything going on"
  - ana: which merchants are hit the most? top 5 with their top error pls, last 15 min
    model: &reads_web
      calls: [[kubernetes_get, {kind: deployment, namespace: shop, name: web}]]
      answer: "web has 2 replicas [LAST]."
  - ana: as a % of their own traffic
    model: {answer: "web has 2 replicas [LAST]."}
    hears: [Evidence of earlier answers]
  - ana: and staging?
  - bo: "@interlock can i get the prod one as a csv for my manager, all merchants"
    hears: [Evidence of earlier answers, "replicas: 2"]
latency:
  - bo: "@interlock whats the p95 per route from the gateway access logs in staging, last 10 min"
    model: {answer: This is staging., is_held: true}
  - bo: sorry i meant prod
    model: {answer: This is prod.}
    hears: ["last 10 min\n\nsorry i meant prod"]
    replies: [This is prod.]
  - bo: is it one backend pod or all of them?
  - bo: "@interlock ok go through every namespace and check all the logs for timeouts"
    model: {<<: *reads_web, is_held: true}
  - bo: stop
    replies: [Stopped by Bo]
reach:
  - cy: "@interlock getting this since this morning, didnt change anything\n```urllib.error.URLError: urlopen error timed out```"
    hears: [urlopen error]
  - cy: can the exporter pod reach ledger right now? on 80 i mean
  - bo: "@interlock perdón, llego tarde. ¿qué hay que cambiar y en qué archivo?"
  - bo: "@interlock dale, prepara el PR"
  - cy: "@interlock thanks!"
budget:
  - ana: "@interlock finance is asking again. cpu + mem requested vs actually used, by team"
  - ana: here's their sheet, who is over?
    file: [budget.csv, "team,cpu\nfraud,12"]
    hears: ["fraud,12"]
  - ana: unrelated but how do i rotate the ledger signing key?
    hears: [rotate the ledger signing key]
  - ana: "@interlock can you post that team table here every monday at 9"
    model: {calls: [[watch, {do: schedule, cron: 0 9 * * 1, zone: UTC, questions: [cpu by team]}]]}
    result: cpu by team
deploy:
  - cy: "@interlock just kicked off scorer 2.4 in fraud, tell me when the rollout is done"
    model: {calls: [[watch, {do: wait, until: rolled_out, namespace: shop, name: web}]]}
    result: I will
  - cy: is this bump from my deploy?
    file: [memory.png, ""]
    hears: [memory doubles at 09:10]
  - cy: and this? <https://prometheus.example.com/graph?g0.expr=scorer_errors_total>
    hears: [g0.expr=scorer_errors_total]
  - cy: is that the same thing as OTHER_THREAD ?
    hears: [merchants see failed payments]
release:
  - alert: PaymentsErrorRate
  - bo: is anybody from payments awake?
    model: {is_remark: true}
    replies: []
  - ana: roll it back
    requests: rollback
    changes: [rollback]
  - bo: "@interlock approved, go"
    open: [rollback]
    approves: bo
  - ana: how many payments did we lose?
  - ana: "@interlock give me 2 lines for the status page, no internals"
  - cy: "@interlock scale payments-api to 4 for the retries"
    requests: four
    model: {is_held: true}
  - cy: "@interlock no wait, stop"
    replies: [Stopped by Cy, has already run]
    changes: [rollback]
memory:
  - alert: FeatureCacheDown
  - cy: "@interlock we need the bigger cache, dont revert. bump the limit to 192Mi"
    requests: 192Mi
  - cy: "@interlock actually make it 256"
    requests: 256Mi
    open: [256Mi]
    approves: ana
  - cy: will that survive the next deploy?
    model: {answer: "No. Shall I draft the edit?"}
  - cy: yes please
    hears: ["Shall I draft the edit?"]
night:
  - alert: LedgerQueueStuck
  - ana: on my phone. how bad is it, can it wait till morning?
  - ana: "@interlock ok do it"
    requests: restart
    changes: [restart]
    approves: cy
  - ana: are we good? can i go back to sleep
    model: *reads_web
  - bo: "@interlock what happened last night, anything i need to do"
    hears: [is SUCCEEDED, "person:cy: approve"]
