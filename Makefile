# `make` lists the targets; each can be run again at no cost. Evals, benches and long proofs: python -m evals list
SHELL := /bin/bash
.DELETE_ON_ERROR:
IS_SUPPORTED := -c 'import sys; sys.exit(sys.version_info[:2] != (3, 14))' 2>/dev/null
PY ?= python3.14
VENV := .venv
BIN := $(VENV)/bin
PIP := $(BIN)/pip --disable-pip-version-check
# `make UV=uv ...` installs the same files much faster. It is not the default, because uv ignores the settings of pip.
INSTALL := $(if $(UV),$(UV) pip install --python $(BIN)/python,$(PIP) install --no-compile) -q --no-deps --require-hashes
# Editable without build isolation: the build back end is in the lock, so nothing unlocked is fetched.
EDITABLE := $(PIP) install -q --no-compile --no-deps --no-build-isolation -e .
PYTEST := OPENBLAS_NUM_THREADS=1 $(BIN)/pytest --dist loadgroup
# CI leaves the recorded durations as they are, so both of its lanes divide the tests in the same way.
RECORD := $(if $(filter true,$(CI)),,--record-durations)
# A test that hangs prints its stacks and ends the run, instead of using up the time of CI.
STOP_HANGS := -o faulthandler_timeout=600 -o faulthandler_exit_on_timeout=true --max-worker-restart=0
# Packages are installed without bytecode and compiled at their first use. Many container images forbid keeping it, and
# every start would then take twice as long.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help demo check test-changed test test-system test-random test-all test-deps test-packages test-programs test-servers lint format docs site eval lock clean embedder kube-apiserver

help: ## List the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 14

demo: $(VENV)/base.done embedder ## Set up, then start the demo anew: no cluster, no keys, no Docker
	@echo
	@$(BIN)/interlock demo

check: $(VENV)/dev.done embedder ## lint, and the tests of what changed since the upstream branch, or since BASE=COMMIT
	@$(MAKE) --no-print-directory --jobs=2 --output-sync=target lint test-changed

test-changed: $(VENV)/dev.done
	@$(BIN)/python -m tests.support.changed_tests \
	  $(or $(BASE),$(shell git rev-parse --abbrev-ref '@{upstream}' 2>/dev/null),HEAD) env $(PYTEST) $(STOP_HANGS)

test: $(VENV)/dev.done embedder ## The quick tests, in about four minutes: no root, no servers, nothing installed outside .venv and the cache
	$(PYTEST) $(STOP_HANGS) -n $(or $(WORKERS),auto) --lane quick $(RECORD)

# Three workers, also on two cores: these tests often wait for a server or a child process.
test-system: test-deps test-servers ## All other tests: slow ones, real servers, a browser, the sandbox; installs what they need
	$(PYTEST) $(STOP_HANGS) -n $(or $(WORKERS),3) --lane system $(RECORD)

test-random: $(VENV)/dev.done embedder ## The property tests with new inputs and twenty times the examples
	$(PYTEST) -n $(or $(WORKERS),auto) --random-search $(or $(FACTOR),20)

test-all: lint test-deps test-servers ## Everything that CI runs
	$(PYTEST) $(STOP_HANGS) -n $(or $(WORKERS),3) $(RECORD)

test-deps: $(VENV)/dev.done embedder test-packages test-programs ## Install what test-system needs: Debian packages (as root), conda-forge, npm
	@bash tests/moto.sh $(BIN)/python
	@$(BIN)/python -m evals.bench.node tests/surfaces/mcp/proofs/npm/conformance tests/support/browser/npm/axe || true

test-packages: # The programs from Debian
	@bash tests/system-packages.sh

test-programs: # The planners and renderers, from conda-forge
	@bash tests/conda-programs.sh
	@bash tests/conda-programs.sh helm kubernetes-helm=4.2.0
	@bash tests/conda-programs.sh helmfile helmfile=1.5.2
	@bash tests/conda-programs.sh kustomize kustomize=5.8.1

test-servers: # The stores and brokers of tests/tools/sources, from conda-forge
	@bash tests/conda-programs.sh redis redis-server=8.8
	@bash tests/conda-programs.sh jaeger jaeger=1.31
	@bash tests/conda-programs.sh rabbitmq rabbitmq-server=4.2.5
	@bash tests/conda-programs.sh mysql mysql-server=9.6

lint: $(VENV)/dev.done ## ruff, mypy --strict and the import rules
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	MYPYPATH=src $(BIN)/mypy
	PYTHONPATH=. $(BIN)/lint-imports

format: $(VENV)/dev.done ## Format, and fix what ruff can fix
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

docs: $(VENV)/dev.done ## Write the generated pages again
	$(BIN)/python -m interlock.tools.analysis.diagnose.docgen > docs/reference/checks.md
	$(BIN)/python -m interlock.surfaces.cli.docgen > docs/reference/cli.md
	$(BIN)/python -m interlock.surfaces.cli.settings_docgen > docs/reference/settings.md
	$(BIN)/python -m interlock.surfaces.cli.limits_docgen > docs/reference/limits.md
	$(BIN)/python -m tests.repository.manual.ci_docgen > docs/reference/ci-files.md
	$(BIN)/python -m interlock.tools.docgen > docs/reference/tools.md
	$(BIN)/python -m interlock.tools.docgen --summaries > tools/summaries.json
	$(BIN)/python -m interlock.approvals.docgen > docs/reference/actions.md
	$(BIN)/python -m interlock.agent.setup.doctor.docgen > docs/connect/integrations.md
	$(BIN)/python -m interlock.agent.setup.doctor.upgrade_docgen > docs/reference/upgrade-notes.md
	$(BIN)/python -m interlock.surfaces.mcp.local.recording > surfaces/mcp/local/catalog.json
	$(BIN)/python -m evals table

site: $(VENV)/dev.done ## Build the manual as a searchable site in site/
	$(BIN)/zensical build --strict

eval: $(VENV)/dev.done embedder ## Run an eval, bench or proof: make eval NAME=lab; without NAME, list them
	$(BIN)/python -m evals $(if $(NAME),run $(NAME) $(ARGS),list)

lock: ## Resolve the versions again (needs uv, and the .venv of any other target)
	uv pip compile -q --universal --python-version 3.14 --generate-hashes --no-header --group build pyproject.toml \
	  -o requirements.lock
	uv pip compile -q --universal --python-version 3.14 --generate-hashes --no-header --group dev pyproject.toml \
	  -c requirements.lock -o requirements-dev.lock
	extras=$$($(BIN)/python -m interlock.agent.setup.doctor.docgen --image-extras) && \
	uv pip compile -q --universal --python-version 3.14 --generate-hashes --no-header --no-annotate --group build pyproject.toml \
	  $$extras -c requirements-dev.lock -o requirements-image.lock
	uv pip compile -q --universal --python-version 3.14 --no-header --no-annotate --all-extras pyproject.toml \
	  -c requirements-dev.lock -o constraints.txt

clean: ## Remove what was built
	rm -rf $(VENV) build dist site .cache *.egg-info .mypy_cache .ruff_cache .pytest_cache .hypothesis

embedder: $(VENV)/base.done # The local embedding model (24 MB once, checked by hash); search works without it
	@$(BIN)/interlock index fetch-model || true

kube-apiserver: # Build kube-apiserver 1.20 from Debian's source package into the cache (minutes, once)
	bash tests/support/cluster/build-kube.sh

$(VENV)/base.done: requirements.lock pyproject.toml
	@test -x $(BIN)/python || $(PY) $(IS_SUPPORTED) || \
	  { echo "Interlock needs Python 3.14. Install it (uv python install 3.14), or name it: make PY=/path/to/python3.14" >&2; exit 1; }
	@test -x $(BIN)/python || $(PY) -m venv $(VENV)
	@echo "installing what Interlock needs into $(VENV) (about two minutes the first time)" >&2
	@$(INSTALL) -r requirements.lock
	@$(EDITABLE)
	@touch $@

$(VENV)/dev.done: $(VENV)/base.done requirements-dev.lock
	@echo "installing the test tools into $(VENV)" >&2
	@$(INSTALL) -r requirements-dev.lock
	@touch $@
