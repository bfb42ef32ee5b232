# The sets of tests/run that do not use CTest. They use its functions and add to its summary.

# shellcheck shell=bash disable=SC2154  # tests/run sets the variables
run_fuzz() {
  local seconds="${1:-30}"
  [[ "$seconds" =~ ^[0-9]+$ ]] || { echo "tests/run fuzz needs a number of seconds, not '$seconds'." >&2; exit 2; }
  install_test_packages "${sanitizer_packages[@]}"
  need_build fuzz fuzzers
  runs_tests || finish fuzz
  local fuzzer name logs="$root/build/fuzz/logs"
  rm -rf "$logs"
  mkdir -p "$logs" "$root/build/fuzz/found"
  heading "Fuzzing: each corpus, then new inputs for $seconds s; $jobs fuzzers at a time"
  for fuzzer in "$root"/build/fuzz/tests/fuzz/fuzz_*; do
    if ! { [ -f "$fuzzer" ] && [ -x "$fuzzer" ]; }; then continue; fi
    while [ "$(jobs -rp | wc -l)" -ge "$jobs" ]; do wait -n || true; done
    name="$(basename "$fuzzer")"
    { run_fuzzer "$fuzzer" "$seconds" >"$logs/$name" 2>&1 && mv "$logs/$name" "$logs/$name.ok"; } &
  done
  wait
  for fuzzer in "$logs"/*; do
    name="$(basename "$fuzzer" .ok)"
    tests_total=$((tests_total + 1))
    if [ "$fuzzer" = "$logs/$name.ok" ]; then
      summary+=("$(printf '%-24s   ok' "$name")")
      continue
    fi
    failures_total=$((failures_total + 1))
    summary+=("$(printf '%-24s FAIL' "$name")")
    cat "$fuzzer"
    echo "$name failed. Its input is in build/fuzz/found. Once fixed, add it to tests/fuzz/corpus/${name#fuzz_}." >&2
  done
  finish fuzz
}

# run_fuzzer PROGRAM SECONDS: saves inputs that fail in build/fuzz/found, and inputs that reach new code in
# build/fuzz/reached. Without $SEED, libFuzzer chooses a seed.
run_fuzzer() {
  local name corpus reached
  name="$(basename "$1")"
  corpus="$root/tests/fuzz/corpus/${name#fuzz_}"
  reached="$root/build/fuzz/reached/$name"
  mkdir -p "$reached"
  "$1" -runs=0 "$corpus" || return 1
  [ "$2" = 0 ] || "$1" -max_total_time="$2" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 -verbosity=0 \
    -seed="${SEED:-0}" -artifact_prefix="$root/build/fuzz/found/$name-" "$reached" "$corpus"
}

# step NAME COMMAND...: runs the command, and adds a line to the summary.
step() {
  local name="$1" verdict=ok began=$SECONDS
  shift
  runs_tests || return 0
  heading "$name"
  "$@" || verdict=FAIL
  tests_total=$((tests_total + 1))
  [ "$verdict" = ok ] || failures_total=$((failures_total + 1))
  summary+=("$(printf '%-24s %4s %4d s' "$name" "$verdict" "$((SECONDS - began))")")
}

# cannot_run SET REASON: ends the run as a failure.
cannot_run() {
  summary+=("$(printf '%-12s FAIL: it cannot run here. %s' "$1" "$2")")
  tests_total=1 failures_total=1
  finish "$1"
}

run_cluster() {
  install_test_packages "${cluster_packages[@]}"
  export PYTHONDONTWRITEBYTECODE=1
  local why
  if ! why="$(MUSTERD=none python3 tests/cluster/faults.py --possible 2>&1)"; then
    cannot_run cluster "$why It needs root, network namespaces and /dev/net/tun."
  fi
  if [ "${1:-}" = lists ]; then
    [ -n "${MUSTERD:-}" ] || need_build release musterd
    export MUSTERD="${MUSTERD:-$root/build/release/bin/musterd}"
    step "cluster lists" python3 tests/cluster/lists.py "${@:2}"
    finish cluster
    return
  fi
  install_test_packages "${sanitizer_packages[@]}"
  export MUSTERD="$root/build/asan/bin/musterd"
  need_build asan musterd
  set_sanitizer_options
  step "cluster self-test" python3 tests/cluster/selftest.py
  step "cluster scenes" python3 tests/cluster/scenes.py
  step "cluster faults" python3 tests/cluster/faults.py "$@"
  step "cluster durable data" python3 tests/cluster/durable.py "$@"
  step "cluster lists" python3 tests/cluster/lists.py "$@"
  finish cluster
}

run_package() {
  install_test_packages "${package_packages[@]}" "${package_test_packages[@]}"
  export PYTHONDONTWRITEBYTECODE=1
  local why
  if ! why="$(python3 tests/package/test_package.py --possible 2>&1)"; then
    cannot_run package "$why It needs root, namespaces, overlayfs and control groups."
  fi
  install_packages etcd-server etcd-client "${sync_packages[@]}"
  step "package build" deploy/package
  step "package install" python3 tests/package/test_package.py
  step "watchdog" python3 tests/package/test_watchdog.py
  local suite
  # The other sets run the quick build. These suites cover what another optimiser is most likely to change.
  for suite in replay.py native_api/test_native.py operation/test_memory.py; do
    step "shipped ${suite##*/}" env MUSTERD="$root/build/shipped/bin/musterd" python3 "tests/functional/$suite"
  done
  step "client package build" deploy/package --client
  step "client package install" python3 tests/package/test_client_package.py
  step "sync package build" deploy/package --sync
  step "sync package install" python3 tests/package/test_sync_package.py
  step "clean root" unshare --mount --pid --kill-child --mount-proc python3 tests/package/test_clean_root.py
  finish package
}

need_sbom_validator() {
  # shellcheck source=needs.sh
  source "$root/tests/support/needs.sh"
  need_venv tests/archive/requirements.txt cyclonedx
}

run_archive() {
  install_test_packages "${archive_test_packages[@]}" "${package_packages[@]}" "${sync_packages[@]}"
  local apart=(unshare --mount --pid --kill-child --mount-proc tests/support/isolated) why
  why="$("${apart[@]}" true 2>&1)" || cannot_run archive "$why. It needs root and namespaces."
  need_sbom_validator
  step "archive build" deploy/package --archive
  step "Debian 13" tests/archive/debian trixie "$root/build/archive/trixie"
  [ "$failures_total" != 0 ] || step "archive" "${apart[@]}" python3 -B tests/archive/test_archive.py
  finish archive
}

run_arm64() {
  [ "$(dpkg --print-architecture)" = amd64 ] || cannot_run arm64 "It emulates arm64 on x86-64."
  install_test_packages "${arm64_test_packages[@]}" "${arm64_packages[@]}" "${package_packages[@]}" "${sync_packages[@]}"
  # The programs use pointer authentication. qemu emulates Arm's algorithm for it slowly, so select qemu's faster one.
  export QEMU_CPU=max,pauth-impdef=on
  local emulated=(tests/archive/with-arm64 tests/support/isolated) why
  why="$("${emulated[@]}" true 2>&1)" || cannot_run arm64 "$why. It needs user namespaces and Linux 6.7."
  need_sbom_validator
  # shellcheck source=../../deploy/archive/arm64.sh
  source deploy/archive/arm64.sh
  step "archive build" deploy/package --archive
  step "arm64 archive build" deploy/package --archive --arch arm64
  step "arm64 tests build" build_arm64 unit_programs muster_sync_tests
  [ "$failures_total" = 0 ] || finish arm64
  run_set "$root/build/arm64" unit -E '^client\.(python|go|node)$'
  local program
  for program in build/arm64/bin/sync_*_test; do
    step "${program##*/}" qemu-aarch64-static -L "$arm64_sysroot" "$program"
  done
  step "both architectures" "${emulated[@]}" python3 -B tests/archive/test_arm64.py
  finish arm64
}

run_instructions() {
  install_test_packages "${instruction_packages[@]}"
  [ -n "${MUSTERD:-}" ] || need_build release musterd
  step instructions python3 -B tests/bench/instructions.py "$@"
  finish instructions
}

# run_previous [OPTION]... [PATTERN]
run_previous() {
  install_test_packages git "${cluster_packages[@]}"
  need_build release functional
  run_test exec python3 -B tests/compatibility/previous/run.py build/release "$@"
}

run_demo() {
  install_test_packages "${demo_packages[@]}" "${demo_test_packages[@]}"
  export PYTHONDONTWRITEBYTECODE=1
  rm -rf build/demo/logs build/demo/shop.png
  # As root, each process gets its own network, like a container.
  local networks=()
  if unshare --net --mount ip link add name bridge type bridge 2>/dev/null; then networks=(--networks); fi
  step "demo steps" deploy/compose/demo --processes "${networks[@]}" --screenshot build/demo/shop.png \
    --logs build/demo/logs
  step "demo files" python3 tests/demo/test_files.py
  step "scripts of the image" env MUSTERD="${MUSTERD:-build/release/bin/musterd}" python3 tests/demo/test_image.py
  step "demo start and stop" python3 tests/demo/test_end.py
  step "watch in a browser" env MUSTERD="${MUSTERD:-build/release/bin/musterd}" python3 tests/demo/test_browser.py
  step "demo shop" env MUSTERD="${MUSTERD:-build/release/bin/musterd}" python3 tests/demo/test_shop.py
  echo "Screenshot and logs: build/demo/shop.png, build/demo/logs"
  finish demo
}

run_helm() {
  install_test_packages "${cluster_packages[@]}"
  local why spring=()
  # Nothing in these namespaces can reach the machine's network or outlive the test.
  local apart=(unshare --net --mount --pid --kill-child --mount-proc)
  if [[ " $*" == *" --kubeconfig"* ]]; then
    apart=()
    # shellcheck source=needs.sh
    source "$root/tests/support/needs.sh"
    need_spring_caller 4
    spring=(--spring-jar "$MUSTER_CACHE/spring-caller-4/caller.jar")
  fi
  why="$("${apart[@]}" true 2>&1)" || cannot_run helm "$why. It needs root and namespaces."
  # shellcheck source=kubernetes.sh
  source "$root/tests/support/kubernetes.sh"
  need_kubernetes || cannot_run helm "It could not install Kubernetes."
  if [ -z "${MUSTERD:-}" ]; then need_build release musterd muster_cli; fi
  export MUSTERD="${MUSTERD:-$root/build/release/bin/musterd}" PYTHONDONTWRITEBYTECODE=1
  step "helm" "${apart[@]}" python3 tests/helm/test_chart.py "${spring[@]}" "$@"
  [ $# != 0 ] || step "helm placement" "${apart[@]}" python3 tests/helm/test_placement.py
  finish helm
}

# show_job PID LOG: waits for the job, prints its log, and returns its exit code.
show_job() {
  local code=0
  wait "$1" || code=$?
  cat "$2"
  return "$code"
}

run_console() {
  install_test_packages "${demo_test_packages[@]}" "${console_test_packages[@]}"
  [ -n "${MUSTERD:-}" ] || need_build release musterd
  export MUSTERD="${MUSTERD:-$root/build/release/bin/musterd}" PYTHONDONTWRITEBYTECODE=1
  python3 tests/console/tab.py || cannot_run console "It could not install axe-core."
  runs_tests || finish console
  # These two mostly wait, so they run meanwhile.
  local log=build/console/faults.log others
  { python3 tests/console/test_faults.py && python3 tests/console/test_entry.py; } >"$log" 2>&1 &
  others=$!
  step "console pages" python3 tests/console/test_pages.py
  step "console dialogs" python3 tests/console/test_dialogs.py
  step "console lists" python3 tests/console/test_lists.py
  step "console splits" python3 tests/console/test_splits.py
  step "console callers" python3 tests/console/test_calls.py
  step "console history" python3 tests/console/test_history.py
  step "console alerts" python3 tests/console/test_alerts.py
  step "console Java peers" python3 tests/console/test_java_peers.py
  step "console faults and entry" show_job "$others" "$log"
  finish console
}

run_night() {
  install_test_packages "${demo_test_packages[@]}"
  [ -n "${MUSTERD:-}" ] || need_build release musterd muster_cli muster_sync
  export MUSTERD="${MUSTERD:-$root/build/release/bin/musterd}" PYTHONDONTWRITEBYTECODE=1
  run_test exec python3 tests/console/night.py "$@"
}

# run_linters [OPTION]...
run_linters() {
  install_test_packages "${linter_packages[@]}"
  command -v cargo-clippy >/dev/null || install_packages 'rust-web-clippy|rust-clippy' 'cargo-web|cargo'
  export GOCACHE=${GOCACHE:-$root/build/go-cache}  # as in the other tests, so that Go compiles its library only once
  export PYTHONDONTWRITEBYTECODE=1
  need_build batches
  local recorded
  recorded="$(cut -d ' ' -f 1 tests/linters/last_full_check.txt)" || true
  if [ $# -gt 0 ] || ! git diff --quiet "$recorded" -- tests/linters ':!*/last_full_check.txt'; then
    step "linters self-test" python3 tests/linters/selftest.py
  fi
  # Linters that fail their self-test must not move the record.
  [ "$failures_total" != 0 ] || step "linters" python3 tests/linters/run.py build/batches "$@"
  finish linters
}

# The tests do not look at every exit code, so the sanitizers write their reports to files.
run_sanitized_sync() {
  local reports="$root/build/asan/sync-reports"
  install_test_packages "${sync_packages[@]}"
  need_build asan muster_sync muster_sync_tests
  rm -rf "$reports"
  mkdir -p "$reports"
  runs_tests || exec tests/interop/run sync-quick
  step "muster-sync" env SYNC_PROGRAM="$root/build/asan/bin/muster-sync" ASAN_OPTIONS="log_path=$reports/asan:$ASAN_OPTIONS" \
    UBSAN_OPTIONS="log_path=$reports/ubsan:$UBSAN_OPTIONS" tests/interop/run sync-quick
  step "reports of sanitizers" has_no_files "$reports"
}

# has_no_files FOLDER: prints those that it has.
has_no_files() { ! grep -r '' "$1"; }

run_portable() {
  install_test_packages git debootstrap debian-archive-keyring
  local part
  [ $# -gt 0 ] || set -- plain debian-13 subproject newest
  for part in "$@"; do step "portable $part" tests/portable/run "$part"; done
  finish portable
}
