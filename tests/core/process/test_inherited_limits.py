"""A confined program starts also where Interlock itself has lower limits than the program would get."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.sandbox
SCRIPT = """
import resource, sys
resource.setrlimit(getattr(resource, sys.argv[1]), (int(sys.argv[2]),) * 2)
from interlock.core.errors import InterlockError
from interlock.core.process.confined_python import build_python_sandbox, raise_if_failed, run_python
finished = run_python(sys.argv[3], build_python_sandbox())
try:
    raise_if_failed(finished)
except InterlockError as error:
    print(error.format_with_hint())
print(finished.out.decode())
"""


def run_under_limit(name, limit, code):
    argv = [sys.executable, "-c", SCRIPT, name, str(limit), code]
    return subprocess.run(argv, capture_output=True, text=True, check=True).stdout.strip()


@pytest.mark.parametrize(
    ("name", "limit"),
    [("RLIMIT_AS", 4 * 10**9), ("RLIMIT_DATA", 10**9), ("RLIMIT_NOFILE", 200), ("RLIMIT_CPU", 100)],
)
def test_a_program_gets_the_lower_limit(name, limit):
    assert run_under_limit(
        name, limit, f"import resource; print(resource.getrlimit(resource.{name})[1])"
    ) == str(limit)


def test_a_program_that_needs_more_names_the_limit():
    assert "1,000 MB; raise `ulimit -v`" in run_under_limit("RLIMIT_AS", 10**9, "bytearray(12 * 10**8)")
