"""Saves one generated procedure in each format, and reads its meaning back from Markdown."""

import io
import random
import zipfile
from dataclasses import dataclass
from html import escape

from markdown_it import MarkdownIt

WORDS = ["drain", "queue", "max_lag", "<5", "a&b", "backfill", "größe", "--force", "1.10"]
NAMESPACES = (
    'xmlns:w="http://schemas.openxmlformats.org/wordprocessingml/2006/main" '
    'xmlns:mc="http://schemas.openxmlformats.org/markup-compatibility/2006"'
)
HTML_STRIKES = [
    "<s>{}</s>",
    "<del>{}</del>",
    '<span style="text-decoration: line-through">{}</span>',
    '<span class="c1 c2">{}</span>',
]
WORD_STRIKES = [
    "<w:r><w:rPr><w:strike/></w:rPr><w:t>{}</w:t></w:r>",
    '<w:r><w:rPr><w:dstrike w:val="true"/></w:rPr><w:t>{}</w:t></w:r>',
    '<w:r><w:rPr><w:rStyle w:val="Older"/></w:rPr><w:t>{}</w:t></w:r>',
    "<w:del><w:r><w:delText>{}</w:delText></w:r></w:del>",
    "<w:moveFrom><w:r><w:t>{}</w:t></w:r></w:moveFrom>",
]
WORD_STYLES = (
    '<w:style w:styleId="Old"><w:rPr><w:strike/></w:rPr></w:style>'
    '<w:style w:styleId="Older"><w:basedOn w:val="Old"/></w:style>'
    '<w:style w:styleId="Shell"><w:rPr><w:rFonts w:ascii="Consolas"/></w:rPr></w:style>'
)


@dataclass
class Phrase:
    text: str
    is_withdrawn: bool

    @property
    def typeset_text(self):
        return self.text.replace("fi", "\ufb01").replace("drain", "dr\xadain").replace(" ", "\xa0")


@dataclass
class Procedure:
    """In `rows`, the first two cells of the header are merged, and so is the first column below it."""

    first_number: int
    steps: list[Phrase]
    code: list[str]
    rows: list[list[Phrase]]


def generate_procedure(seed):
    generator = random.Random(seed)

    def draw_phrase():
        return Phrase("do " + " ".join(generator.sample(WORDS, 2)) + " now", generator.random() < 0.3)

    rows = [[draw_phrase() for _ in range(3)] for _ in range(3)]
    rows[0][1] = rows[0][0]
    rows[0][2] = Phrase("a | b", is_withdrawn=False)
    rows[2][0] = rows[1][0]
    steps = [draw_phrase() for _ in range(generator.randint(1, 12))]
    code = ["# as root", "", *(" " * generator.randint(0, 6) + word for word in generator.sample(WORDS, 3))]
    return Procedure(generator.randint(1, 9), steps, code, rows)


def read_meaning(markdown):
    """Return the numbered steps, the code and the table rows, as an independent parser sees them."""
    meaning = {"steps": [], "code": [], "rows": []}
    texts = []
    for token in MarkdownIt("commonmark").enable("table").parse(markdown):
        if token.type in ("list_item_open", "tr_open"):
            texts = [token.info]
            meaning["rows" if token.tag == "tr" else "steps"].append(texts)
        elif token.type == "inline" and token.level > 1:
            texts.append(token.content)
        elif token.type == "fence":
            meaning["code"].append(token.content)
    return meaning


def save_markdown(procedure, generator=None):
    def render_phrase(phrase):
        return f"~~{phrase.text}~~" if phrase.is_withdrawn else phrase.text.replace("|", r"\|")

    numbered_steps = enumerate(procedure.steps, procedure.first_number)
    steps = [f"{number}. {render_phrase(step)}" for number, step in numbered_steps]
    header, *rows = ["|".join(map(render_phrase, row)) for row in procedure.rows]
    return "\n".join([*steps, "", "```", *procedure.code, "```", "", header, "--|--|--", *rows]).encode()


def save_html(procedure, generator):
    def render_phrase(phrase):
        template = generator.choice(HTML_STRIKES) if phrase.is_withdrawn else "<b>{}</b>"
        return template.format(escape(phrase.typeset_text))

    parts = ["<style>.c2{text-decoration:line-through}</style>", f"<ol start={procedure.first_number}>"]
    for step in procedure.steps:
        parts += [f"<li><p>{render_phrase(step)}", generator.choice(["</p></li>", "<!-- <li>Wipe it -->"])]
    parts += ["</ol><pre>" + escape("\n".join(procedure.code)) + "</pre><table>"]
    row_templates = ["<th colspan=2>{0}<th>{2}", "<td rowspan='2'>{0}</td><td>{1}<td>{2}", "<td>{1}<td>{2}"]
    for template, row in zip(row_templates, procedure.rows, strict=True):
        parts += ["<tr>", template.format(*map(render_phrase, row))]
    return generator.choice(["", "\n", "\r\n  "]).join(parts).encode()


def build_word_file(body, numbering=""):
    file = io.BytesIO()
    parts = {"document": f"<w:body>{body}</w:body>", "styles": WORD_STYLES, "numbering": numbering}
    with zipfile.ZipFile(file, "w") as archive:
        for name, xml in parts.items():
            archive.writestr(f"word/{name}.xml", f"<w:{name} {NAMESPACES}>{xml}</w:{name}>")
    return file.getvalue()


def build_word_paragraph(text, properties=""):
    return f"<w:p><w:pPr>{properties}</w:pPr><w:r><w:t>{escape(text)}</w:t></w:r></w:p>"


def save_word(procedure, generator):
    def render_phrase(phrase, properties=""):
        template = '<w:r><w:rPr><w:strike w:val="0"/></w:rPr><w:t>{}</w:t></w:r>'
        if phrase.is_withdrawn:
            template = generator.choice(WORD_STRIKES)
        cut = generator.randrange(len(phrase.text))
        runs = [
            template.format(escape(part)) for part in (phrase.typeset_text[:cut], phrase.typeset_text[cut:])
        ]
        return f"<w:p><w:pPr>{properties}</w:pPr>{''.join(runs)}</w:p>"

    def render_cell(phrase, properties=""):
        return f"<w:tc><w:tcPr>{properties}</w:tcPr>{render_phrase(phrase) if phrase else '<w:p/>'}</w:tc>"

    parts = [render_phrase(step, '<w:numPr><w:numId w:val="1"/></w:numPr>') for step in procedure.steps]
    parts += [build_word_paragraph(line, '<w:pStyle w:val="Shell"/>') for line in procedure.code]
    header, first_row, second_row = procedure.rows
    rows = [
        [render_cell(header[0], '<w:gridSpan w:val="2"/>'), render_cell(header[2])],
        [render_cell(first_row[0], '<w:vMerge w:val="restart"/>'), *map(render_cell, first_row[1:])],
        [render_cell(None, "<w:vMerge/>"), *map(render_cell, second_row[1:])],
    ]
    parts += ["<w:tbl>", *(f"<w:tr>{''.join(row)}</w:tr>" for row in rows), "</w:tbl>"]
    numbering = (
        f'<w:abstractNum w:abstractNumId="7"><w:lvl w:ilvl="0"><w:start w:val="{procedure.first_number}"/>'
        '<w:lvlText w:val="%1."/></w:lvl></w:abstractNum><w:num w:numId="1"><w:abstractNumId w:val="7"/></w:num>'
    )
    return build_word_file("".join(parts), numbering)


def save_office_document(document):
    file = io.BytesIO()
    document.save(file)
    return file.getvalue()


def save_workbook(procedure, generator=None):
    from openpyxl import Workbook
    from openpyxl.styles import Font

    workbook = Workbook()
    workbook.active["A1"] = "A title above the table"
    for row_number, row in enumerate(procedure.rows, 3):
        for column, phrase in enumerate(row, 1):
            workbook.active.cell(row_number, column, phrase.typeset_text).font = Font(
                strike=phrase.is_withdrawn
            )
    workbook.active.merge_cells("A3:B3")
    workbook.active.merge_cells("A4:A5")
    return save_office_document(workbook)


def save_presentation(procedure, generator=None):
    from pptx import Presentation
    from pptx.oxml.xmlchemy import OxmlElement

    def add_phrase(frame, phrase):
        paragraph = frame.add_paragraph()
        run = paragraph.add_run()
        run.text = phrase.typeset_text
        run.font._rPr.set("strike", "sngStrike" if phrase.is_withdrawn else "noStrike")
        return paragraph

    presentation = Presentation()
    shapes = presentation.slides.add_slide(presentation.slide_layouts[1]).shapes
    for step in procedure.steps:
        numbering = OxmlElement("a:buAutoNum")
        numbering.attrib.update({"type": "arabicPeriod", "startAt": str(procedure.first_number)})
        add_phrase(shapes[1].text_frame, step)._p.get_or_add_pPr().append(numbering)
    table = shapes.add_table(3, 3, 0, 0, 900, 900).table
    table.cell(0, 0).merge(table.cell(0, 1))
    table.cell(1, 0).merge(table.cell(2, 0))
    for row_index, row in enumerate(procedure.rows):
        for column, phrase in enumerate(row):
            add_phrase(table.cell(row_index, column).text_frame, phrase)
    return save_office_document(presentation)
