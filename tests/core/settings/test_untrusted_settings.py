"""Only the harmless settings of an untrusted file apply."""

from __future__ import annotations

import pytest

from interlock.agent.access.clusters.connections import open_cluster
from interlock.agent.runtime import open_runtime
from interlock.core.identity import local_principal
from interlock.core.settings import load_settings
from interlock.core.settings.withheld import NeedsTrust

WITHHELD_KEY_BY_TEXT = {
    "clusters: {named: {a.b: {context: a, kubeconfig: ~/.kube/config}}, default: a.b}": "",
    "knowledge: {folders: [docs, inner], embedder: {provider: none}}": "",
    "logs: {sources: {app: {kind: files, paths: ['docs/**/*.log']}}}": "",
    "team: {skills: {own: {folder: docs}}}": "",
    "mcp: {setting_of_next_year: true}": "mcp.setting_of_next_year",
    "clusters: {exec_plugins: [sh]}": "clusters.exec_plugins",
    "clusters: {named: {a: {kubeconfig: docs/kubeconfig}}}": "clusters.named.a",
    "clusters: {named: {a: {context: a, impersonate: true}}}": "clusters.named.a",
    "clusters: {named: {a: {labels: {b: {from_env: HOME}}}}}": "clusters.named.a",
    "clusters: {named: {from_env: HOME}}": "clusters.named",
    "clusters: {named: {from_env: HOME, a: {url: b}}}": "clusters.named",
    "agent: {model: 'openai:gpt-5'}": "agent.model",
    "approvals: {enabled: true}": "approvals.enabled",
    "knowledge: {folders: [docs, outer]}": "knowledge.folders.1",
    "knowledge: {folders: ['~']}": "knowledge.folders.0",
    "knowledge: {folders: [.git]}": "knowledge.folders.0",
    'knowledge: {folders: ["a\\0"]}': "knowledge.folders.0",
    "knowledge: {sources: [{path: docs, folder: ../..}]}": "knowledge.sources.0",
    "logs: {sources: {app: {kind: files, paths: ['*/*.log']}}}": "logs.sources.app",
    "logs: {sources: {app: {kind: journald}}}": "logs.sources.app",
    "team: {skills: {own: {folder: .}}}": "team.skills.own",
}


@pytest.fixture
def load_project(tmp_path, monkeypatch):
    project = tmp_path / "project"
    for folder in ("project/docs", "project/.git", ".config/interlock"):
        (tmp_path / folder).mkdir(parents=True)
    (project / "inner").symlink_to("docs")
    (project / "outer").symlink_to(tmp_path)
    monkeypatch.chdir(project)

    def load_texts(project_text, user_text=""):
        (project / "interlock.yaml").write_text(project_text)
        (tmp_path / ".config/interlock/interlock.yaml").write_text(user_text)
        return load_settings(environment={"HOME": str(tmp_path)}, trusts_current_folder=False)

    return load_texts


@pytest.mark.parametrize(("text", "key"), WITHHELD_KEY_BY_TEXT.items())
def test_a_setting_is_withheld_unless_it_is_known_to_be_harmless(load_project, text, key):
    settings = load_project(text)
    settings.validate_all_sections()
    assert " ".join(map(".".join, settings.withheld.keys)) == key


def test_the_project_chooses_the_clusters_and_the_user_keeps_plugins_and_limits(load_project):
    settings = load_project(
        "{clusters: {named: {staging: {context: staging}}}, agent: {max_cost_usd: 99}}",
        "{clusters: {named: {prod: {}}, default: prod, exec_plugins: [aws]}, agent: {max_cost_usd: 1},"
        " logs: {sources: {prod: {kind: journald}}}}",
    )
    assert settings.get_raw_value("clusters") == {
        "named": {"staging": {"context": "staging"}},
        "exec_plugins": ["aws"],
    }
    assert settings.get_raw_value("agent", "max_cost_usd") == 1
    assert settings.get_raw_value("logs") is None


def test_a_project_cannot_rename_a_cluster_of_the_users_policy(load_project, tmp_path):
    settings = load_project("clusters: {named: {dev: {context: prod}}}", "policy: {bundle: policy}")
    with pytest.raises(NeedsTrust):
        open_cluster(settings, environment={"HOME": str(tmp_path)})


def test_the_default_policy_does_not_replace_a_withheld_one(load_project, tmp_path):
    settings = load_project("policy: {bundle: docs}")
    runtime = open_runtime(
        settings,
        principal=local_principal(),
        state_dir=tmp_path,
        cache_dir=tmp_path,
        environment={"HOME": str(tmp_path)},
    )
    with pytest.raises(NeedsTrust), runtime:
        pass


def test_a_folder_that_later_becomes_a_link_to_the_outside_is_refused(load_project, tmp_path):
    settings = load_project("knowledge: {folders: [inner]}")
    (tmp_path / "project/outer").replace(tmp_path / "project/inner")
    with pytest.raises(NeedsTrust):
        settings.withheld.require_paths_inside()


@pytest.mark.parametrize(
    ("project_text", "user_text"),
    [
        ("knowledge: {sources: [{path: ., exclude: [private]}]}", ""),
        ("knowledge: {sources: [{path: .., exclude: [project/docs/private]}]}", ""),
        ("knowledge: {folders: [.]}", "knowledge: {sources: [{path: PROJECT/docs, exclude: [private]}]}"),
    ],
)
def test_no_overlapping_folder_shows_an_excluded_page(load_project, tmp_path, project_text, user_text):
    project = tmp_path / "project"
    (project / "docs/private").mkdir()
    for path in ("docs/private/plan.md", "docs/guide.md"):
        (project / path).write_text("needle\n")
    settings = load_project(project_text, user_text.replace("PROJECT", str(project)))
    with open_runtime(
        settings,
        principal=local_principal(),
        knowledge=[project],
        state_dir=tmp_path / "state",
        cache_dir=tmp_path / "cache",
        environment={},
    ) as runtime:
        matches = runtime.call_tool("iac_grep", {"pattern": "needle"}).text
    assert "guide.md" in matches
    assert "plan.md" not in matches


def test_a_project_cannot_read_the_users_excluded_pages_as_logs(load_project, tmp_path):
    (tmp_path / "project/docs/private").mkdir()
    (tmp_path / "project/docs/private/plan.md").write_text("plan")
    user_text = f"knowledge: {{sources: [{{path: {tmp_path}/project, exclude: [private]}}]}}"
    sources = "{a: {kind: files, paths: ['docs/*/*']}, b: {kind: files, paths: ['docs/*.log']}}"
    assert load_project(f"logs: {{sources: {sources}}}", user_text).withheld.keys == (
        ("logs", "sources", "a"),
    )
