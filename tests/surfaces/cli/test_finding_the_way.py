"""A newcomer finds commands, recordings and names from the screen alone."""

import re

import pytest

from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.turn.capabilities import is_help_request
from interlock.surfaces.cli.answer_layout import lay_out_answer
from interlock.surfaces.cli.main import cli
from tests.support.database.migrated import migrated


@pytest.fixture
def command(interlock, tmp_path):
    migrated(tmp_path / "state")
    return interlock


def list_command_names(help_text):
    return re.findall(r"^  ([a-z][a-z-]+)  ", help_text, re.MULTILINE)


def test_help_has_the_common_commands_and_all_are_one_step_away(interlock):
    short_help, whole_help = interlock("--help").out, interlock("help", "--all").out
    assert "mcp" in list_command_names(short_help)
    assert len(list_command_names(short_help)) == 13 and "interlock help --all" in short_help
    assert sorted(list_command_names(whole_help)) == cli.list_commands(None)
    assert not re.search(r"\w\.\.\.$", whole_help + interlock("help", "audit").out, re.MULTILINE)


def test_without_a_terminal_no_command_prints_the_help(interlock):
    done = interlock()
    assert done.code == 2 and "Investigate:" in done.err


def test_a_question_in_place_of_a_command_points_to_ask(interlock):
    assert "interlock ask 'QUESTION'" in interlock("why", "is", "web", "down").err


def test_the_shell_completes_commands_and_recordings(interlock, monkeypatch, capfd):
    assert "_INTERLOCK_COMPLETE=zsh_complete" in interlock("completion", "zsh").out
    monkeypatch.setenv("_INTERLOCK_COMPLETE", "bash_complete")
    for words, completion in (("interlock tri", "triage"), ("interlock ask --replay dem", "demo")):
        monkeypatch.setenv("COMP_WORDS", words)
        monkeypatch.setenv("COMP_CWORD", str(words.count(" ")))
        with pytest.raises(SystemExit):
            interlock()
        assert capfd.readouterr().out.split() == [f"plain,{completion}"]


def test_a_question_with_nothing_configured_names_that_and_fails(command):
    done = command("ask", "why is api down")
    assert done.code == 2 and "No cluster is connected" in done.out and "interlock init" in done.err


@pytest.mark.parametrize("name", ["logs", "changes", "compare"])
def test_a_misspelt_workload_gets_a_suggestion(command, name):
    assert "did you mean checkout-api" in command(name, "--replay", "demo", "chekout-api").err


def test_changes_counts_the_scaling_steps_of_rollouts_instead_of_listing_them(command):
    output = command("changes", "--replay", "demo").out
    assert "ScalingReplicaSet" not in output and "and 6 scaling steps" in output
    assert command("changes", "--replay", "demo", "--all").out.count("ScalingReplicaSet") == 6


def test_the_recordings_are_listed_and_metrics_takes_one(command):
    assert re.search(r"^demo +alert: checkout-api", command("replay", "list").out, re.MULTILINE)
    assert "no metric store" in command("metrics", "error-rate", "--replay", "demo").err


def test_help_lists_what_this_installation_can_answer(command):
    topics, _, missing_sources = command("ask", "--replay", "alias_moved", "help").out.partition("Not set up")
    assert "pipelines" in topics and "infrastructure code" not in topics
    assert "infrastructure code" in missing_sources
    topics, _, missing_sources = command("ask", "What can you do?").out.partition("Not set up")
    assert "Problems" not in topics and "a Kubernetes cluster" in missing_sources


@pytest.mark.parametrize("text", ["what can I do?", "help me with checkout", "what can you do about web?"])
def test_a_question_about_a_problem_is_no_request_for_help(text):
    assert not is_help_request(text)


def test_outside_text_sends_no_escape_sequence_and_no_word_is_split(monkeypatch):
    monkeypatch.setenv("COLUMNS", "30")
    text = "The pod feature-store-55566f9bcd logged \x1b]0;x\x07\x9b2J [E1, E2]."
    parts = [{"kind": "code", "title": text, "text": text}]
    answer = {"answer": text, "parts": parts, "limits": [text], "notices": [text], "sections": []}
    rows = lay_out_answer(parse_stored_answer(answer), full=True)
    assert all(row.isprintable() for row in rows)
    assert "feature-store-55566f9bcd" in rows[1] and any("[E1, E2]" in row for row in rows[:5])
