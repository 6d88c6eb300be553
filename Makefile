# Start with `make grid`, `make demo` or `make test`. Each installs what it needs.
SHELL := /bin/bash
.DEFAULT_GOAL := help

INVENTORY ?= inventories/local
SCENARIO ?= etcd_majority_partition
BUDGET ?= 4m
CONTEXT ?= feature
PIPELINE ?= pipeline.yml
PYTEST_ARGS ?=
PART ?= 1/1
FILES ?= tests/integration
SINCE ?= HEAD
BENCH ?=
ARGS ?=
VENV := .venv

export PATH := $(CURDIR)/$(VENV)/bin:$(PATH)
export ANSIBLE_COLLECTIONS_PATH := $(CURDIR)/.collections
# Without it, Molecule asks to move molecule/ to extensions/molecule, which links to it.
export MOLECULE_GLOB ?= molecule/*/molecule.yml
# Tests start Python thousands of times.
unexport PYTHONDONTWRITEBYTECODE
export TESTBED_COMMAND := $(strip make $(MAKECMDGOALS) $(MAKEOVERRIDES))
TESTBED = TESTBED_INVENTORY=$(INVENTORY) PYTHONPATH="$(CURDIR)/.collections" python -m ansible_collections.foundation.testbed.plugins.plugin_utils.project.command
PYTEST = mkdir -p .cache/tmp && PYTHONPATH=.collections pytest -p no:pytest-ansible -o cache_dir=.cache/tests/$@ --basetemp=.cache/tmp/$@ --report-log=.cache/tests/$@.jsonl $(PYTEST_ARGS)
LABS := --timeout=900 --ignore tests/integration/machines --ignore tests/integration/hosts $(FILES)
MACHINES = $(PYTEST) --timeout=1800
# One worker more than CPUs, as many tests wait.
WORKERS = --numprocesses $$(($$(nproc) + 1))
UNIT = $(PYTEST) --timeout=900 $(WORKERS) --dist worksteal tests/unit
# Ctrl-C ends molecule before it cleans up.
MOLECULE = molecule test -s $(1) || { molecule destroy -s $(1); exit 1; }
# make calls every status but 0 an error, even that of a search that has done its job.
EXPLAIN_STATUS = { status=$$?; case $$status in \
  10) echo 'The search worked and found a failure. make reports that as "Error 10".';; \
  11) echo 'The search ended with the verdict unknown. make reports that as "Error 11".';; \
  esac; exit $$status; }

.PHONY: help grid demo search shop gallery scenarios run contracts heal destroy purge test test-all test-labs test-changed covering pipeline unit unit-all browser nodes slow labs machines hosts molecule molecule-all lint lint-quick docs bench bench-faults bench-scale bench-search bench-bugs link-backends setup-run setup-shop setup-vm setup-dev

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

grid: setup-run ## Deploy the example site with four mistakes, print its grid, and remove it (about 20 minutes)
	@PYTHONPATH=$(CURDIR)/.collections python -m ansible_collections.foundation.testbed.tests.example_grid $(ARGS)

demo: setup-run ## Create the lab, deploy etcd, partition it under load, judge and report
	@$(TESTBED) up $(ARGS)
	@$(TESTBED) run $(SCENARIO) $(ARGS)

search: INVENTORY = inventories/minikv
search: SCENARIO = minikv_early_commit
search: setup-run ## Create a lab with a small Raft store, and find its planted bug (BUDGET=4m)
	@$(TESTBED) up
	@$(TESTBED) search $(SCENARIO) --budget $(BUDGET) $(ARGS) || $(EXPLAIN_STATUS)

shop: INVENTORY = inventories/shop
shop: SCENARIO = shop
shop: BUDGET = 10m
shop: setup-shop ## Find the two bugs of the example shop, a Compose application (BUDGET=10m)
	@test -e examples/shop/image.tar || PYTHONPATH=.collections python tests/support/shop_image.py
	@(cd examples/shop && trap '$(TESTBED) down' EXIT && $(TESTBED) up && $(TESTBED) search $(SCENARIO) --budget $(BUDGET) $(ARGS)) || $(EXPLAIN_STATUS)

gallery: setup-run ## Run each finding of docs/findings.md and its control once; resumes (ARGS='etcd --runs 5')
	@PYTHONPATH=.collections python -m ansible_collections.foundation.testbed.plugins.plugin_utils.gallery.running $(ARGS)

scenarios: setup-run ## Run every shipped scenario against its expected verdict; resumes (over an hour; ARGS=foundation)
	@PYTHONPATH=$(CURDIR)/.collections python -m ansible_collections.foundation.testbed.tests.shipped_scenarios $(ARGS)

run: setup-run ## Run SCENARIO=name (or all) on the running cluster; ARGS=-v shows every task
	@$(TESTBED) run $(SCENARIO) $(ARGS)

contracts: setup-run ## Create the lab of INVENTORY, and check its services against their API contracts
	@$(TESTBED) up $(ARGS)
	ansible-playbook -i $(INVENTORY) playbooks/contracts.yml $(ARGS)

heal: setup-run ## End all runs and revert all faults now
	@$(TESTBED) heal $(ARGS)

destroy: setup-run ## Remove the lab completely, except for cached images
	@$(TESTBED) down $(ARGS)

purge: setup-run ## Remove the lab and the cached images
	@$(TESTBED) down $(ARGS) -e lab_container_purge_images=true -e lab_vm_purge_images=true

test: setup-dev ## Run the tests for a change (10 to 25 minutes on two cores)
	python tests/suite.py nodes lint-quick unit browser

test-all: export HYPOTHESIS_PROFILE = thorough
test-all: setup-dev ## Run all tests; resumes after an interruption (takes hours)
	python tests/suite.py --resume nodes lint unit-all browser --then molecule-all slow labs machines hosts bench-faults

test-labs: export PASSED_LAB_TESTS = $(CURDIR)/.cache/tests/passed-lab-tests.txt
test-labs: setup-dev ## Run the slow lab tests that need no virtual machine; resumes until all have passed (takes hours; PART=2/7)
	python tests/suite.py slow --then labs
	rm $(PASSED_LAB_TESTS)

test-changed: setup-dev ## Run the slow lab tests that use a file that has changed (SINCE=HEAD)
	python tests/covering.py changed $(SINCE)

covering: setup-dev ## Run test-labs on the last commit, and measure which files each test uses (FILES=...)
	python tests/covering.py measure

pipeline: setup-dev ## Run the CI pipeline for CONTEXT=feature, main or release (on two cores, add ARGS='-e limit_scale=4')
	ansible-playbook playbooks/pipeline.yml -e context=$(CONTEXT) -e pipeline=$(PIPELINE) $(ARGS)

unit: setup-dev ## Unit tests, except the slow ones: no root, no nodes
	$(UNIT) -m "not slow"

unit-all: setup-dev ## All unit tests
	$(UNIT)

browser: setup-dev ## Test the reports in headless Chromium
	$(PYTEST) --timeout=900 tests/browser

nodes: setup-dev ## Tests on real nodes, in several labs at once; needs root
	$(PYTEST) -m "not slow" --numprocesses 3 $(LABS)

# A test that shares the CPUs with other labs may take twice as long.
slow: setup-dev ## The slow tests on real nodes, in several labs at once
	$(PYTEST) -m "slow and not alone" --part $(PART) $(WORKERS) --maxprocesses 6 $(LABS) --timeout=1800

labs: setup-dev ## The slow tests that need the whole machine
	$(PYTEST) -m alone --part $(PART) $(LABS)

machines: setup-dev setup-vm ## Tests on virtual machines (emulated without KVM) and bare metal; needs root
	$(MACHINES) tests/integration/machines

hosts: setup-dev setup-vm ## Tests inside an emulated Debian 13 with systemd and cgroup v2; needs root (takes hours)
	$(PYTEST) tests/integration/hosts

molecule: setup-dev ## molecule test
	$(call MOLECULE,default)

molecule-all: setup-dev setup-vm ## molecule test of every scenario, in sequence
	for scenario in $(notdir $(patsubst %/molecule.yml,%,$(wildcard molecule/*/molecule.yml))); do $(call MOLECULE,$$scenario); done

lint: lint-quick ## All linters: those of lint-quick, and ansible-test sanity
	bin/sanity

lint-quick: setup-dev ## ruff, mypy, ansible-lint (production)
	ruff check .
	ruff format --check .
	MYPYPATH=.collections mypy
	bin/lint-ansible --offline

docs: setup-dev ## Regenerate schemas/ and the generated parts of docs/, and build the manual's site
	PYTHONPATH=.collections python -m ansible_collections.foundation.testbed.plugins.plugin_utils.catalogue
	PYTHONPATH=bin python -m manual_site

bench: setup-dev ## Measure the figures of docs/figures.md (BENCH="agreement checker compile detection episodes starts runs overhead cycles faults foundation grid histories images layers link load loop report scale short tracing trading")
	PYTHONPATH=.collections python -m ansible_collections.foundation.testbed.tests.bench $(BENCH)

bench-faults: setup-dev ## Try to leave every fault behind in every possible way, and run 100 random mixes (ONLY='disk: fail|mix 7$$')
	PYTHONPATH=.collections python -m ansible_collections.foundation.testbed.tests.bench faults

bench-scale: setup-dev ## Measure each step on 3 to 40 nodes
	PYTHONPATH=.collections python -m ansible_collections.foundation.testbed.tests.bench scale

bench-search: setup-dev ## Search for each planted bug of minikv, and 1,000 episodes of the correct store (takes hours; ONLY=old_acks)
	PYTHONPATH=.collections python -m ansible_collections.foundation.testbed.tests.bench.search

bench-bugs: setup-dev ## Time the search for each published bug; resumes (takes hours; ONLY=nats BUDGET=20m ARGS='--labs 1')
	PYTHONPATH=$(CURDIR)/.collections python -m ansible_collections.foundation.testbed.tests.bench.bugs $(ARGS)

link-backends: setup-dev ## Run the link tests with netem and NFQUEUE on Debian's kernel, emulated (takes an hour)
	PYTHONPATH=.collections python tests/support/debian_kernel.py bash -ec ' \
	  ansible-playbook -i tests/integration/inventory playbooks/provision.yml -e lab_container_timeout_s=300; \
	  $(PYTEST) --inventory tests/integration/inventory tests/integration/faults/test_fault_link.py; \
	  python tests/bench/link.py tests/integration/inventory delays losses others affected messages'

setup-run:
	@bin/setup $(if $(shell grep -rls '^provider: vm' $(INVENTORY)),vm,run)

setup-shop:
	@bin/setup shop

setup-vm:
	@bin/setup vm

setup-dev:
	@bin/setup dev
