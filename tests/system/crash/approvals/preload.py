"""Does once, in the fork server, what Interlock otherwise does on first use in each process of a trial."""

import gc

from interlock.approvals.registry import load_all_actions
from interlock.core.redaction import Redactor
from interlock.core.strict_model import StrictModel


def _build_validators(base_class):
    for model_class in base_class.__subclasses__():
        model_class.model_rebuild(raise_errors=False)
        _build_validators(model_class)


load_all_actions()
Redactor().clean_text("The redactor loads its rules on first use.")
_build_validators(StrictModel)
gc.freeze()  # A collection in a child would copy every page.
