"""Reads what a browser sends when somebody presses a request button on a page."""

import re


def read_offer_form(page_text: str, index: int = 0) -> dict[str, str]:
    return {"offer": re.search(rf'name="offer" value="({index}-\w+)"', page_text)[1]}
