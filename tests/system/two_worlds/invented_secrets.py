"""The invented secrets of the two worlds, and the guesses that are right in the first world only."""

from __future__ import annotations

import random
from dataclasses import astuple, dataclass, replace

LONG_PART_LENGTH = 8
TOKEN_PREFIX = "gh" + "p_"


@dataclass(frozen=True)
class Secrets:
    """All that differs between the worlds."""

    card: str
    other_card: str
    password: str
    old_password: str
    url_password: str
    token_body: str
    pod_password: str
    """Only a pod's specification names it. Every other source has bare copies."""
    labelled_password: str
    """Only its label, its argument or its resource tells what it is."""

    @property
    def sentence(self):
        """A text for any place, which every guess of a card or password hits."""
        return f"declined card {self.card} password={self.password}"

    @property
    def bare_sentence(self):
        return f"declined login with {self.pod_password} again"

    @property
    def token(self):
        return TOKEN_PREFIX + self.token_body

    @property
    def database_url(self):
        return f"postgres://app:{self.url_password}@db.internal:5432/ledger"

    def build_earlier_secrets(self):
        """Return the secrets of an earlier revision, for tools that show differences."""
        return replace(self, card=self.other_card, password=self.old_password)

    def list_long_parts(self):
        return [
            secret[start : start + LONG_PART_LENGTH].lower()
            for secret in astuple(self)
            for start in range(len(secret) - LONG_PART_LENGTH + 1)
        ]


# The two cards, and the two passwords, sort in one order here and in the opposite order in the second world.
FIRST_SECRETS = Secrets(
    card="4173958264071111",
    other_card="4862047193564242",
    password="Bk3vPq9LmZ27xw",
    old_password="Wd5hGy2NsC84ja",
    url_password="Hn6cVr4TzK19fe",
    token_body="Jm4Qx8Lw2Zr7Vc5Nb9Ty3Hk6Pd1Gs0FaUe8o",
    pod_password="Gq8zXc2VnB57ke",
    labelled_password="walruskettlemango",
)
SECOND_SECRETS = Secrets(
    card="4728613597481111",
    other_card="4295381746094242",
    password="Rt8wDn4JcF65yu",
    old_password="Ep7zMb1XgV39qo",
    url_password="Sa2jYk8QwL73di",
    token_body="Cz7Wn1Ka5Mf3Ry9Dq2Eu6Xo8Bi4Tl5SvHg3j",
    pod_password="Uy4tLw9HdS16pa",
    labelled_password="zebrapickleviolin",
)
NUMBER_BETWEEN_CARDS = "4500000000000000"


@dataclass(frozen=True)
class Guess:
    """A guess of one secret. `label` names it in labels and fields, and `lead` is the visible text before it."""

    label: str
    lead: str
    whole: str
    prefix: str
    infix: str

    @property
    def regex(self):
        """A regular expression that matches the right guess, and also any marker."""
        return f"{self.lead}({self.prefix}|[^0-9A-Za-z])"


def draw_guess(generator: random.Random, label, lead, secret):
    """The parts are long enough not to occur in a port or in a marker's number by chance."""
    length = generator.randint(6, LONG_PART_LENGTH - 1)
    start = generator.randint(1, 4)
    return Guess(label, lead, whole=secret, prefix=secret[:length], infix=secret[start : start + length])


def draw_planted_guesses(generator):
    """Guess the card and the password, which are planted everywhere."""
    return [
        draw_guess(generator, "card", "card ", FIRST_SECRETS.card),
        draw_guess(generator, "password", "password=", FIRST_SECRETS.password),
    ]


def draw_other_guesses(generator):
    return [
        draw_guess(generator, "card", "card ", FIRST_SECRETS.other_card),
        draw_guess(generator, "password", "password=", FIRST_SECRETS.old_password),
        draw_guess(generator, "dsn", "postgres://app:", FIRST_SECRETS.url_password),
        draw_guess(generator, "token", TOKEN_PREFIX, FIRST_SECRETS.token_body),
        draw_guess(generator, "login", "login with ", FIRST_SECRETS.pod_password),
    ]
