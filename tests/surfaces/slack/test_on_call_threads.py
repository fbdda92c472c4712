"""Threads of an on-call shift. Each test asserts what the model was given, and what people read."""

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.core.policy.settings import PolicySettings
from interlock.surfaces.service.approvals_app import load_unrestricted_state
from tests.core.history.recording import build_log, managed_by, record
from tests.fakes.slack_rules import shown
from tests.support.on_call import BEN, NAMESPACE, count_words, open_shift

pytestmark = pytest.mark.system

FAILURES = {"title": "failed payments a minute", "query": "payments_failed", "at_most": 5}
BACKLOG = {"title": "waiting jobs", "query": "ledger_waiting", "at_most": 50}
HAND_FIX = "Bouncing ledger-worker fixes it: its consumer never reconnects to Redis (PAY-412)."


@pytest.fixture
def shift(tmp_path, cache):
    with open_shift(tmp_path, cache) as shift:
        yield shift


def build_step(action, name, **args):
    return {"action": action, "args": {"kind": "Deployment", "namespace": NAMESPACE, "name": name, **args}}


def build_memory_step(limit):
    return build_step("set-resources", "fraud-check", container="app", limits={"memory": limit})


def call_offer(step, symptom):
    return "offer_fix", {"steps": [step], "reason": "This ends the fault.", "symptom": symptom}


def call_request(step, reason="Ana asked for it."):
    return "request_change", {**step, "reason": reason}


def call_logs(pod):
    return "pod_logs", {"namespace": NAMESPACE, "pod": pod}


def call_rollouts(name):
    return "rollout_history", {"kind": "Deployment", "namespace": NAMESPACE, "name": name}


def call_versions(kind, name):
    return "object_history", {"kind": kind, "namespace": NAMESPACE, "name": name}


def call_sql(query):
    return "sql_query", {"query": query}


RESTART = build_step("rollout-restart", "ledger-worker")


def break_fraud_check(shift, meanwhile=None):
    log = "\n".join(
        f"ERROR payment failed merchant={name}: fraud-check refused" for name in ("acme", "brio", "cove")
    )
    shift.kube.deploy(NAMESPACE, "payments-api", log=log)
    for limit in ("192Mi", "64Mi"):
        shift.kube.deploy(NAMESPACE, "fraud-check", resources={"limits": {"memory": limit}})
    shift.metrics.set_step("payments_failed", 240, 240)
    shift.fire(
        "PaymentsFailing",
        "Payments fail because fraud-check refuses every call from payments-api [CITE]. Its last rollout cut the"
        " memory limit from 192Mi to 64Mi, which is too little for it to start [CITE].\n\n"
        "Fix: give fraud-check its earlier limit again.",
        call_logs("payments-api-r1-p0"),
        call_rollouts("fraud-check"),
        call_offer(build_memory_step("192Mi"), FAILURES),
        meanwhile=meanwhile,
    )


def break_ledger(shift, meanwhile=None):
    shift.metrics.set_step("ledger_waiting", 670, 670)
    answer = "ledger-worker has lost its connection to Redis [CITE]."
    calls = (call_logs("ledger-worker-r1-p0"), call_offer(RESTART, BACKLOG))
    return shift.fire("LedgerBacklog", answer, *calls, meanwhile=meanwhile)


def start_ledger_incident(shift):
    shift.kube.deploy(NAMESPACE, "ledger-worker", log="ERROR Redis closed the connection")
    break_ledger(shift)


def fix_ledger_by_hand(shift):
    shift.metrics.set_step("ledger_waiting", 670, 1, delay=-90)
    shift.resolve("LedgerBacklog")
    shift.say(
        "ben",
        "@interlock didnt wait, i killed the pod by hand. for next time: the consumer thread dies whenever redis drops"
        " the connection and never reconnects (PAY-412). bouncing the worker is the fix, scaling up just hides it",
        "Shall I record that as the fix?",
        ("propose_note", {"subject": "ledger-worker", "text": HAND_FIX, "is_fix": True}),
    )
    (proposal,) = [message for message in shift.list_messages() if "[Save note]" in shown(message)]
    shift.press("ben", proposal, "Save note")


def approve_and_recover(shift, *alert_names):
    shift.approve_all()
    for name, (value, _, _) in list(shift.metrics.step_by_name.items()):
        shift.metrics.set_step(name, value, 1, delay=15)
    for name in alert_names:
        shift.resolve(name)
    shift.await_verdict()


@pytest.mark.parametrize("has_stranger", [True, False])
def test_an_alert_reaches_its_verdict_in_nine_messages_and_290_words(tmp_path, cache, has_stranger):
    with open_shift(tmp_path, cache, has_stranger=has_stranger) as shift:
        questions = []

        def ask_during_triage():
            assert "Looking into it" in shift.read("COPS")
            answer = (
                "It is everyone. The log of payments-api shows failed payments for acme, brio and cove, all with"
                " the same error from fraud-check, and no payment that went through [CITE]."
            )
            questions.append(
                shift.say(
                    "ana", "is this everyone or just some merchants", answer, call_logs("payments-api-r1-p0")
                )
            )

        break_fraud_check(shift, ask_during_triage)
        assert "PaymentsFailing" in questions[0].prompt
        assert "merchant=cove" in questions[0].results
        assert "[Request: " in shift.read("COPS")
        shift.say("ben", "ugh that might be me, was trimming limits for the cost thing")
        reason = "fraud-check cannot start with 64Mi, and all payments fail."
        shift.say(
            "ana",
            "ok give fraud-check 128Mi",
            "Press to request 128Mi [CITE].",
            call_request(build_memory_step("128Mi"), reason),
        )
        shift.say(
            "ana",
            "actually no make it 256, dont want to do this twice",
            "Press to request 256Mi instead [CITE].",
            call_request(build_memory_step("256Mi"), reason),
        )
        direct_card = shift.read("DUBEN")
        shift.say("ben", "approved")
        assert not shift.kube.written_names
        approve_and_recover(shift, "PaymentsFailing")

        messages = shift.list_messages()
        assert len(messages) <= 9, shift.read()
        assert count_words(messages) <= 290, shift.read()
        assert direct_card.count("64Mi → 256Mi") == 1 and "128Mi" not in direct_card
        assert "Failed payments a minute: 240" in direct_card
        assert shift.kube.written_names == ["fraud-check"]
        assert "Changed before it ended: " in shift.read("COPS")
        assert "240 before, 1 after" in shift.read("COPS")
        assert "acme" in shift.read("COPS") and not shift.read("DUANA")
        last_question = shift.say("ana", "@interlock are we good? how many payments did we lose", "Yes.")
        assert "stayed gone" in last_question.prompt
        if not has_stranger:
            (card,) = [
                message for message in messages if shown(message).startswith("The symptom stayed gone: ")
            ]
            shift.press("ana", card, "Remember this")
            assert "Changed before it ended" in shown(shift.slack.answers[-1])
            shift.press("ana", shift.slack.answers[-1], "Save note")
            assert "Saved as" in shown(shift.slack.answers[-1])


def test_a_correction_after_a_vote_notifies_the_approver_again(shift):
    shift.kube.deploy(NAMESPACE, "fraud-check")
    for limit in ("128Mi", "256Mi"):
        shift.approve_all(executes=False)
        shift.say(
            "ana", f"@interlock give it {limit}", "Requested [CITE].", call_request(build_memory_step(limit))
        )
    old_request, new_request = map(shown, shift.list_messages("DUBEN"))
    assert "no longer waits" in old_request and "256Mi" in new_request
    assert len(shift.list_messages("COPS")) == 4  # two offers and their cards


def test_a_request_that_outlives_a_fix_by_hand_says_so_first_and_gets_no_credit(shift):
    start_ledger_incident(shift)
    shift.say("ana", "restart it pls", "Requested [CITE].", call_request(RESTART))
    (direct_card,) = shift.list_messages("DUBEN")
    assert "Waiting jobs: 670" in shown(direct_card)
    fix_ledger_by_hand(shift)
    shift.pass_time(60, 60)
    assert shown(direct_card).startswith("The trouble has ended. Waiting jobs: 1 ")
    (change,) = shift.list_changes()
    assert load_unrestricted_state(shift.runtime.store, PolicySettings(), [BEN], change).has_ended
    assert not load_unrestricted_state(shift.runtime.store, PolicySettings(bundle="ours"), [BEN], change)
    question = shift.say("ana", "so is my restart still gonna run?", "Only if somebody approves it.")
    assert f"{change.id} is PROPOSED" in question.prompt
    shift.approve_all()
    shift.await_verdict()
    (incident,) = IncidentClient(shift.runtime).list(BEN)
    assert change.id not in str(incident.fix)
    assert "before this change was made" in shift.list_changes()[0].follow_up.verdict_text
    assert "Changed before it ended" not in shift.read()


def test_a_fault_that_comes_back_is_met_with_its_fix_and_a_look_alike_keeps_its_own_cause(shift):
    start_ledger_incident(shift)
    fix_ledger_by_hand(shift)
    questions = []
    text = "again?? didnt we just have this, what fixed it"
    triage = break_ledger(shift, lambda: questions.append(shift.say("ana", text, "A restart.")))
    assert HAND_FIX in triage.prompt
    assert HAND_FIX in questions[0].prompt
    shift.say("ana", "do that", "Requested [CITE].", call_request(RESTART))
    approve_and_recover(shift, "LedgerBacklog")

    shift.kube.deploy(NAMESPACE, "ledger-worker", env=[{"name": "QUEUE_URL", "value": "redis://redis/7"}])
    shift.metrics.set_step("ledger_waiting", 433, 433)
    rollback = build_step("rollout-undo", "ledger-worker", revision=2)
    early_posts = []
    triage = shift.fire(
        "LedgerBacklog",
        "QUEUE_URL names another database [CITE].",
        call_rollouts("ledger-worker"),
        call_offer(rollback, BACKLOG),
        meanwhile=lambda: early_posts.append(shown(shift.list_messages("COPS")[0])),
    )
    assert "redis://redis/7" in triage.results
    assert "restart" not in early_posts[0].lower()
    assert "Seen before" not in shift.read("COPS")
    assert "QUEUE_URL" in shift.say("ana", "same thing again? just bounce it", "That would not help.").prompt
    shift.say("ana", "ok do what you said", "Requested [CITE].", call_request(rollback))
    approve_and_recover(shift, "LedgerBacklog")
    assert [change.follow_up.stage for change in shift.list_changes()] == ["held", "held"]

    # The fix that ended the fault once gets its button again when the fault returns.
    assert "[Request: " not in shown(shift.list_messages("COPS")[0])
    break_ledger(shift)
    assert "[Request: Restart" in shown(shift.list_messages("COPS")[0])


def put_job(shift, name, condition=None, **container):
    spec = {"template": {"spec": {"containers": [{"name": "app", "image": "train:1", **container}]}}}
    status = {"conditions": [{"status": "True", **condition}]} if condition else {"active": 1}
    shift.kube.put("Job", NAMESPACE, name, apiVersion="batch/v1", spec=spec, status=status)


def test_a_deleted_job_keeps_its_settings_and_its_end(shift):
    with record(shift.kube, shift.runtime.store) as recording:
        failure = {"type": "Failed", "reason": "BackoffLimitExceeded"}
        put_job(
            shift,
            "churn-train-0101",
            failure,
            args=["--batch-size=512"],
            resources={"limits": {"memory": "96Mi"}},
        )
        put_job(shift, "embed-backfill")
        recording.step()
        shift.kube.delete("Job", NAMESPACE, "churn-train-0101")
        recording.step()
        text = "@interlock what happened to my job last night? churn-train something. its just gone and theres no model"
        question = shift.say("cy", text, "It failed [CITE].", call_versions("Job", "churn-train-0101"))
        assert "BackoffLimitExceeded" in question.results
        watch = {
            "do": "wait",
            "until": "finished",
            "kind": "Job",
            "namespace": NAMESPACE,
            "name": "embed-backfill",
        }
        text = "@interlock i started embed-backfill a bit ago, tell me when my job finishes"
        shift.say("cy", text, "I will [CITE].", ("watch", watch))
        put_job(shift, "embed-backfill", {"type": "Complete"})
        shift.kube.delete("Job", NAMESPACE, "embed-backfill")
        log = build_log(
            "wrote 49120 of 50000 rows",
            namespace=NAMESPACE,
            pod="embed-backfill-x1",
            workload="embed-backfill",
        )
        recording.recorder.add_log(log)
        recording.step()
    shift.pass_time(120)
    shift.service.watches.enqueue_due_watches()
    shift.settle()
    assert "succeeded" in shift.read("COPS")
    tool, args = call_versions("Job", "churn-train-0101")
    version = shift.runtime.call_tool(tool, args).data["versions"][-1]["id"]
    assert version in question.results
    text = "@interlock how far did it get, and what batch size and memory did it have"
    question = shift.say("cy", text, "See [CITE].", (tool, {**args, "version": version}))
    assert "--batch-size=512" in question.results and "96Mi" in question.results
    question = shift.say("cy", "@interlock did it write all the rows?", "No [CITE].", call_logs(log.pod))
    assert "49120 of 50000" in question.results


def test_an_edit_that_was_taken_back_keeps_its_values_and_its_program(shift):
    with record(shift.kube, shift.runtime.store) as recording:
        for timeout, replicas, port in (("800", 8, 8080), ("3000", 23, 9191), ("800", 8, 8080)):
            documents = {
                "ConfigMap": ("data", "TIMEOUT_MS", timeout),
                "HorizontalPodAutoscaler": ("spec", "maxReplicas", replicas),
                "NetworkPolicy": ("spec", "ingress", [{"ports": [{"port": port}]}]),
            }
            for kind, (section, key, value) in documents.items():
                metadata = managed_by("kubectl-patch", {f"f:{section}": {f"f:{key}": {}}})
                shift.kube.put(kind, NAMESPACE, "payments-api", metadata=metadata, **{section: {key: value}})
            recording.step()
    text = "@interlock did anyone touch the payments-api config in eu today? looks normal now but i swear it was different"
    question = shift.say("ben", text, "Yes [CITE].", call_versions("ConfigMap", "payments-api"))
    assert "3000" in question.results
    question = shift.say(
        "ben", "who changed that, and what was it before?", "A program [CITE].", *question.calls
    )
    assert "kubectl" in question.results
    calls = [call_versions(kind, "payments-api") for kind in ("HorizontalPodAutoscaler", "NetworkPolicy")]
    question = shift.say(
        "ben", "@interlock what about the hpa and the network policy there", "Both [CITE].", *calls
    )
    assert "23 -> 8" in question.results and "9191" in question.results


def test_a_second_alert_gets_its_own_triage_and_each_fix_its_own_verdict(shift):
    shift.kube.deploy(NAMESPACE, "ledger-worker", replicas=0)
    for image in ("payments-api:1", "payments-api:2"):
        shift.kube.deploy(NAMESPACE, "payments-api", image=image)
    shift.metrics.set_step("ledger_waiting", 670, 670)
    shift.metrics.set_step("payments_failed", 96, 96)
    scale = build_step("scale", "ledger-worker", replicas=1)
    rollback = build_step("rollout-undo", "payments-api", revision=1)
    shift.fire("LedgerBacklog", "ledger-worker has no pods [CITE].", call_offer(scale, BACKLOG))
    triage = shift.fire("PaymentsErrorRate", "A release is bad [CITE].", call_offer(rollback, FAILURES))
    assert "PaymentsErrorRate" in triage.prompt
    first_post, second_post = map(shown, shift.list_messages("COPS"))
    assert "has no pods" in first_post and "[Request: Scale" in first_post
    assert all(text in second_post for text in ("PaymentsErrorRate", "A release is bad", "[Request: Roll"))
    (incident,) = IncidentClient(shift.runtime).list(BEN)
    assert "has no pods" in incident.brief and "A release is bad" in incident.brief
    prompt = shift.say("ana", "are these two related?", "No.").prompt
    assert "LedgerBacklog" in prompt and "PaymentsErrorRate" in prompt
    shift.say("ana", "@interlock fix both", "Requested [CITE].", call_request(scale), call_request(rollback))
    assert "Waiting jobs: 670" in shift.read("DUBEN") and "a minute: 96" in shift.read("DUBEN")
    assert "LedgerBacklog" in shift.say("cy", "is this why my dashboard is empty", "It may be.").prompt
    prompt = shift.say("ana", "@interlock whats still open here", "Both requests.").prompt
    assert all(f"{change.id} is PROPOSED" in prompt for change in shift.list_changes())
    approve_and_recover(shift, "LedgerBacklog", "PaymentsErrorRate")
    assert [change.follow_up.stage for change in shift.list_changes()] == ["held", "held"]


def test_the_end_of_a_shift_is_written_from_interlocks_own_records(shift):
    start_ledger_incident(shift)
    fix_ledger_by_hand(shift)
    break_fraud_check(shift)
    shift.say(
        "ana", "ok give fraud-check 256Mi", "Requested [CITE].", call_request(build_memory_step("256Mi"))
    )

    def ask_in_channel(name, text, *queries):
        shift.root = ""
        return shift.say(name, f"@interlock {text}", "Here it is [CITE].", *map(call_sql, queries)).results

    text = "handing over to ben in 5, write up my shift: what fired, what we changed, whats still open"
    handover = ask_in_channel("ana", text, "SELECT * FROM incidents", "SELECT * FROM changes")
    assert all(fact in handover for fact in ("LedgerBacklog", "PAY-412", "192Mi to 64Mi", "PROPOSED")), (
        handover
    )
    postmortem = ask_in_channel(
        "ana", "draft the postmortem for the fraud-check outage", "SELECT * FROM threads"
    )
    assert "ok give fraud-check 256Mi" in postmortem
    text = "how did you do this week, and what did you cost?"
    assert "oidc:ana" in ask_in_channel("ben", text, "SELECT * FROM usage")
    own_usage = ask_in_channel("cy", text, "SELECT * FROM usage")
    assert own_usage.startswith("[E") and "oidc:ana" not in own_usage
    text = "which alert fired most, and how long did they take to fix"
    assert "PaymentsFailing" in ask_in_channel("ben", text, "SELECT title, ended_at - ts FROM incidents")
