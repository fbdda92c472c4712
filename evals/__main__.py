"""`python -m evals`."""

import os

from evals.cli import main
from evals.places import ROOT

if __name__ == "__main__":
    # The package is not installed, so child processes in other folders find it only by this variable.
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [os.environ.get("PYTHONPATH"), str(ROOT)]))
    main(prog_name="python -m evals")
