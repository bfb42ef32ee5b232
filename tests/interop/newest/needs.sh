# Runs the tests of muster's libraries with the newest languages and frameworks. The other tests use the system's,
# which may be years behind those of many users. Sourced by tests/interop/run.

# shellcheck shell=bash
# Raise these before each release. docs/reference/tested.md names them too.
newest_node=26.10.0
newest_undici=8.14.1
newest_python=3.15.1
newest_go=1.27.5
newest_openssl=3.6.5
newest_spring_boot=4.2.1
newest_spring_cloud=2026.0.1

# need_conda_language PACKAGE VERSION: installs it from conda-forge, and puts it first on the PATH.
need_conda_language() {
  local folder=$MUSTER_CACHE/newest/$1-$2
  if ! compgen -G "$folder/conda-meta/$1-$2-*" >/dev/null; then
    command -v micromamba >/dev/null || { echo "This needs micromamba, to get $1 $2 from conda-forge." >&2 && return 1; }
    micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$1=$2" >&2
  fi
  export PATH=$folder/bin:$PATH
}

# check_version WANTED COMMAND...: fails if the PATH has another version, which would pass the tests unnoticed.
check_version() {
  local found
  found=$("${@:2}")
  [ "$found" = "$1" ] || { echo "'${*:2}' prints $found, and not $1." >&2 && return 1; }
}

# run_scenarios LANGUAGE: the client's scenarios with real nodes. They take the language from the PATH.
run_scenarios() { python_test "${root:?}/tests/functional/thin_clients/run.py" "$1"; }

# undici is the `fetch` of Node. Its own package is ahead of the copy in conda-forge's Node, so the tests run with both.
run_newest_node() {
  local undici=$MUSTER_CACHE/newest/undici-$newest_undici
  need_packages openssl
  need_conda_language nodejs "$newest_node"
  check_version "v$newest_node" node --version
  if [ ! -f "$undici/as_fetch.cjs" ]; then
    npm install --silent --no-audit --no-fund --no-update-notifier --ignore-scripts --prefix "$undici" "undici@$newest_undici"
    echo "require('undici').install();" >"$undici/as_fetch.cjs"
  fi
  cd "$root/client/node" || return
  run_test node --test --test-reporter=dot test/*.test.js
  run_test env NODE_OPTIONS="--require \"$undici/as_fetch.cjs\"" node --test --test-reporter=dot test/*.test.js
  run_scenarios node
}

run_newest_python() {
  need_packages openssl
  need_conda_language python "$newest_python"
  check_version "Python $newest_python" python3 --version
  cd "$root/client/python" || return
  run_test python3 -B -m unittest discover --start-directory tests --top-level-directory .
  run_scenarios python
}

# The Go proxy has newer releases than conda-forge.
run_newest_go() {
  need_packages openssl
  need_go_toolchain "$newest_go"
  export GOTOOLCHAIN=local GOWORK=off GOFLAGS=-mod=readonly
  check_version "go$newest_go" go env GOVERSION
  cd "$root/client/go" || return
  (cd mustergrpc && go list -deps -test . >/dev/null)  # downloads
  run_test go vet ./...
  run_test go test -count=1 ./...
  python_test "$root/tests/interop/grpc_module.py"
  run_scenarios go
}

run_newest_openssl() {
  need_conda_language openssl "$newest_openssl"
  python_test "$root/tests/interop/newest/test_key_exchange.py"
}

# The starter is compiled with the oldest Spring that it supports, and so are its unit tests. This runs that jar in a
# program with the newest.
run_newest_spring() {
  need_spring
  need_packages openssl
  need_spring_caller newest "$newest_spring_boot" "$newest_spring_cloud"
  SPRING_BOOT=newest python_test "$root/tests/interop/spring/test_starter.py"
  SPRING_BOOT=newest python_test "$root/tests/interop/spring/test_own_lists.py"
}

# The tests' version of Spring Cloud Alibaba, which has Nacos's client, is for Spring Boot 3.5.
run_newest_spring_balancer() {
  run_spring_balancer "$newest_spring_boot" "$newest_spring_cloud" servlet reactive consul
}
