"""Small inputs that expand without bound are refused before they are expanded."""

from __future__ import annotations

import io
import random
import tarfile
import zipfile
from datetime import date

import pytest
import yaml

from interlock.approvals.pull_requests.forges import archive as forge_archive
from interlock.core.errors import BadInput, Unreachable
from interlock.core.formats.documents import parse_yaml
from interlock.index.readers import docx
from interlock.tools.iac.terraform.plan.document import read_plan
from interlock.tools.iac.terraform.review.acceptance import read_acceptances

WORD = "http://schemas.openxmlformats.org/wordprocessingml/2006/main"
RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


def build_alias_bomb(levels):
    lines = ["a0: &a0 [x, x, x, x, x, x, x, x, x]"]
    lines += [f"a{level}: &a{level} [{', '.join([f'*a{level - 1}'] * 9)}]" for level in range(1, levels)]
    return "\n".join(lines) + "\n"


def build_docx(body, address="https://wiki.example.com", compression=zipfile.ZIP_DEFLATED):
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", compression) as archive:
        document = f'<w:document xmlns:w="{WORD}" xmlns:r="{RELATIONS}"><w:body>{body}</w:body></w:document>'
        archive.writestr("word/document.xml", document)
        archive.writestr("word/_rels/document.xml.rels", f'<R><L Id="a" Target="{address}"/></R>')
    return buffer.getvalue()


LINK = '<w:p><w:hyperlink r:id="a"><w:t>wiki</w:t></w:hyperlink></w:p>'
MERGES = "m0: &m0 {a: 1}\n" + "".join(f"m{n}: &m{n} {{<<: [*m{n - 1}, *m{n - 1}]}}\n" for n in range(1, 19))
CHAIN = "c0: &c0 [x]\n" + "".join(f"c{n}: &c{n} [*c{n - 1}]\n" for n in range(1, 300))
LONG_TEXT = f"a: &a {'x' * 10_000}\nb: [{', '.join(['*a'] * 1_000)}]"


@pytest.mark.parametrize(
    "text",
    [build_alias_bomb(9), MERGES, LONG_TEXT, CHAIN, "a: &a [*a]"],
    ids=["lists", "merges", "long text", "chain", "cycle"],
)
def test_yaml_aliases_that_expand_without_bound_are_refused(text):
    with pytest.raises(BadInput, match=r"aliases expand|nested deeper"):
        parse_yaml(text, "the file")


@pytest.mark.parametrize("seed", range(20))
def test_ordinary_yaml_aliases_are_read(seed):
    generator = random.Random(seed)
    values = [{"image": "web:*"}]
    for number in range(8):
        values.append({f"key{number}": generator.choices(values, k=generator.randint(1, 3))})
    text = yaml.safe_dump(values)
    assert "*id" in text
    assert parse_yaml(text, "the file") == values


def test_accepted_findings_with_expanding_aliases_are_refused(tmp_path):
    path = tmp_path / "accepted.yaml"
    path.write_text(build_alias_bomb(9))
    with pytest.raises(BadInput, match="is no YAML"):
        read_acceptances(path, date(2026, 1, 1))


def test_a_docx_with_an_ordinary_number_of_links_is_read():
    assert (
        docx.convert_docx_to_markdown(build_docx(LINK * 2_000)).text.count("[wiki](https://wiki.example.com)")
        == 2_000
    )


def test_a_docx_that_repeats_a_long_link_is_refused():
    assert docx.convert_docx_to_markdown(build_docx(LINK * 2_000, "x" * 10_000)).text is None


def test_a_docx_of_nothing_but_tags_is_refused():
    assert docx.convert_docx_to_markdown(build_docx("<a/>" * 1_100_000)).text is None


@pytest.mark.parametrize("compression", [zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA])
def test_a_zip_member_that_cannot_be_inflated_in_pieces_is_refused(compression):
    assert docx.convert_docx_to_markdown(build_docx(LINK, compression=compression)).text is None


def test_a_tar_with_a_huge_header_is_refused():
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz", format=tarfile.PAX_FORMAT) as archive:
        member = tarfile.TarInfo("repository/file")
        member.pax_headers = {"comment": "x" * 1_000_000}
        archive.addfile(member)
    with pytest.raises(Unreachable, match="cannot be read"):
        forge_archive.unpack_repository_archive(buffer.getvalue(), "acme/gitops")


def test_a_plan_of_nothing_but_empty_objects_is_refused():
    plan = b'{"format_version":"1.2","planned_values":[' + b"{}," * 1_500_000 + b"{}]}"
    with pytest.raises(BadInput, match="is not a plan"):
        read_plan(io.BytesIO(plan), "the body")
