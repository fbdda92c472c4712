"""Maps optional modules to the package extras that install them, so that an error can show the install
command.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from importlib.util import find_spec

from interlock.core.errors import BadInput

EXTRA_BY_MODULE = {
    "azure.identity": "azure",
    "boto3": "aws",
    "confluent_kafka": "kafka",
    "databricks": "databricks",
    "google.auth": "vertex",
    "langchain_anthropic": "anthropic",
    "langchain_aws": "bedrock",
    "langchain_google_genai": "google",
    "langchain_ollama": "ollama",
    "langchain_openai": "openai",
    "llama_index.readers.confluence": "confluence",
    "llama_index.readers.microsoft_sharepoint": "sharepoint",
    "llama_index.readers.notion": "notion",
    "openpyxl": "office",
    "opentelemetry": "otel",
    "pika": "rabbitmq",
    "pptx": "office",
    "psycopg": "postgres",
    "pymysql": "mysql",
    "redis": "redis",
    "regorus": "rego",
    "slack_bolt": "slack",
    "slack_sdk": "slack",
}


def is_extra_installed(extra: str) -> bool:
    """Return whether an extra is installed. Only the parent packages of its modules are imported."""
    try:
        return all(find_spec(module) for module, name in EXTRA_BY_MODULE.items() if name == extra)
    except ModuleNotFoundError:
        return False


def format_install_command(module: str) -> str:
    """Return the command that adds the extra that provides `module` to this copy of Interlock."""
    from interlock.core.extensions.installation import Installation

    return Installation.from_running_process().format_add_extra_command(EXTRA_BY_MODULE[module])


def build_missing_extra_error(error: ImportError) -> BadInput | None:
    """Convert a failed import into an error that shows the install command.

    Return None if no extra provides the module.
    """
    missing_module = error.name or ""
    # If no Google package is installed, the missing module is reported as just `google`.
    module = next(
        (
            optional_module
            for optional_module in EXTRA_BY_MODULE
            if f"{missing_module}.".startswith(f"{optional_module}.")
            or missing_module == optional_module.split(".")[0]
        ),
        None,
    )
    if module is None:
        return None
    return BadInput(
        f"the Python package {missing_module} is not installed", hint=format_install_command(module)
    )


@contextmanager
def require_extra_for_import(module: str) -> Iterator[None]:
    """Convert a failed import in the block into a BadInput that names the extra that provides `module`."""
    try:
        yield
    except ImportError as error:
        message = f"the Python package {error.name or module} is not installed"
        raise BadInput(message, hint=format_install_command(module)) from None
