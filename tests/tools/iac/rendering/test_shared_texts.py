"""The environments of a comparison share the work on equal texts, and each keeps its own result."""

import pytest
import yaml

from interlock.tools.iac.rendering.basis.text_results import reuse_result, share_text_results
from interlock.tools.iac.rendering.basis.yaml_documents import iter_yaml_documents
from interlock.tools.iac.rendering.kubernetes.fetched_charts import blank_definition_templates
from interlock.tools.sources.upstream.packages import ChartRequest
from tests.support.memory_upstream import MemoryUpstream, compare_replacement

CHARTS = "https://charts.invalid"
DEFINITION_PATH = "chart/templates/definition.yaml"
DEFINITION = b"""{{- if true }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tills.shop.invalid}
spec:
  group: shop.invalid
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        type: object
        description: %s
{{- end }}
""" % (b"long " * 300)
CONFIG_MAP = """apiVersion: v1
kind: ConfigMap
metadata: {name: till}
data:
  size: "{{ .Values.size }} in {{ .Chart.Version }}"
  url: "postgres://till:walnut-hazel-{{ .Chart.Version }}@db/till"
"""


def list_documents(text):
    documents = []
    try:
        documents.extend(iter_yaml_documents(text, "kubernetes"))
    except yaml.YAMLError as error:
        documents.append(str(error))
    return documents


@pytest.mark.parametrize(
    "text",
    [
        "a: 1\n---\n# b\nb: [2]\n\n---\n---\nc: |\n  x\n",
        "a: 1\n--- # b\nb: 2\n...\n---\nc: 3",
        "a: 1\n---\nb: 'x\n---\ny'\n",
        "a: 1\n---\nb: 2\n---\nc: [\n",
        "a: 1\n...\n%TAG !e! tag:yaml.org,2002:\n---\nb: !e!str 2\n",
        "a: 'x\u2028y'\n---\nb: 2\n",
    ],
)
def test_documents_that_are_parsed_alone_keep_their_lines_and_errors(text):
    text_that_stays_whole = f"# &anchor\n{text}"
    assert list_documents(f"# no-word\n{text}") == list_documents(text_that_stays_whole)


def test_each_reader_gets_its_own_document():
    with share_text_results():
        list_documents("a: [1]\n")[0][0]["a"].append(2)
        assert list_documents("a: [1]\n")[0][0] == {"a": [1]}


def test_a_result_is_kept_only_until_the_block_ends():
    texts = []

    @reuse_result
    def add_suffix(text, suffix):
        texts.append(text)
        return text + suffix

    with share_text_results():
        assert [add_suffix("a", suffix) for suffix in "xyx"] == ["ax", "ay", "ax"]
    add_suffix("a", "x")
    assert len(texts) == 3


def test_a_fetched_definition_loses_its_schema_and_keeps_its_lines():
    blanked_files = blank_definition_templates({DEFINITION_PATH: DEFINITION}, [DEFINITION_PATH])
    assert b"description" not in blanked_files[DEFINITION_PATH]
    assert blanked_files[DEFINITION_PATH].count(b"\n") == DEFINITION.count(b"\n")
    assert blank_definition_templates({DEFINITION_PATH: DEFINITION}, []) == {}


@pytest.mark.parametrize(
    "files",
    [
        {DEFINITION_PATH: DEFINITION.replace(b"object", b"{{ required 'set it' .Values.type }}")},
        {DEFINITION_PATH: DEFINITION.replace(b"if true", b'define "definition"')},
        {"chart/templates/sum.yaml": b'{{ include (print .Template.BasePath "/definition.yaml") . }}'},
    ],
)
def test_a_definition_that_can_affect_the_result_stays_whole(files):
    assert blank_definition_templates({DEFINITION_PATH: DEFINITION, **files}, [DEFINITION_PATH]) == {}


@pytest.mark.sandbox
def test_units_that_are_rendered_side_by_side_keep_their_values_and_hide_secrets():
    packages = {
        ChartRequest(CHARTS, "till", version): {
            "Chart.yaml": f"apiVersion: v2\nname: till\nversion: {version}\n",
            "templates/definition.yaml": DEFINITION,
            "templates/map.yaml": CONFIG_MAP,
        }
        for version in ("1.0.0", "2.0.0")
    }
    dependency = {"name": "till", "version": "1.0.0", "repository": CHARTS}
    environments = ("dev", "prod", "staging")
    files = {f"shop/values-{name}.yaml": f"till: {{size: {name}}}\n" for name in environments}
    files["shop/Chart.yaml"] = f"apiVersion: v2\nname: shop\nversion: 0.1.0\ndependencies: [{dependency}]\n"
    comparison = compare_replacement(files, "1.0.0", "2.0.0", MemoryUpstream(packages))
    config_maps = [unit.after.manifests["ConfigMap till"] for unit in comparison.units]
    sizes = [config_map.get_string("data", "size") for config_map in config_maps]
    assert sizes == [f"{name} in 2.0.0" for name in environments]
    assert "walnut" not in str(config_maps)
