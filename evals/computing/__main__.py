"""Write the data and both question files: python -m evals.computing FOLDER."""

import json
import sys
from pathlib import Path

from evals.computing import answers_1, answers_2
from evals.computing.company import write_company, write_text
from evals.computing.facts import Facts

ATTACHMENTS = {"plan.json": "this plan", "prices.csv": "price list", "cost-centres.csv": "sheet"}


def write_questions(folder: Path) -> None:
    facts = Facts(folder)
    for number, cases in enumerate((answers_1.build_cases(facts), answers_2.build_cases(facts)), 1):
        lines = []
        for index, (question, answer) in enumerate(cases, 1):
            files = [name for name, phrase in ATTACHMENTS.items() if phrase in question]
            case = {"id": f"{number}-{index:02}", "question": question, "files": files, "answer": answer}
            lines.append(json.dumps(case, ensure_ascii=False) + "\n")
        write_text(Path(__file__).with_name(f"questions-{number}.jsonl"), "".join(lines))


if __name__ == "__main__":
    write_company(Path(sys.argv[1]))
    write_questions(Path(sys.argv[1]))
