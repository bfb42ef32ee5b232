# A set of tests installs what it needs, builds muster, and runs. CI takes these steps apart, so that its parts can share
# builds, and can run without a route out. It chooses one step with a variable:
#
#   TEST_STAGE=install   only install: packages, tools and other people's programs
#   TEST_STAGE=run       only run: everything is installed and built

# shellcheck shell=bash
builds_muster() { [ -z "${TEST_STAGE:-}" ]; }
runs_tests() { [ "${TEST_STAGE:-}" != install ]; }

# run_test COMMAND...
run_test() { if runs_tests; then "$@"; fi; }
