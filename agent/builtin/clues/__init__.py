"""Improves a rule-based reply with clues: troubles, changes, log lines, settings, annotations and events.

`clue` collects the clues, `table` and `features` turn them into numbers, and `ranking` scores them against the question.
`telling` writes a clue as a sentence, `brief` selects the sentences, and `second_look` is the entry point.
"""
