# Builds and runs the parts of this folder. Sourced by tests/interop/run and tests/bench/run.

# shellcheck shell=bash
need_sync() {
  need_packages etcd-server openssl
  if [ -z "${SYNC_PROGRAM:-}" ]; then
    need_packages "${build_packages[@]:?}"
    build_release "${root:?}" muster_sync >&2
  fi
  export SYNC_PROGRAM=${SYNC_PROGRAM:-$root/build/release/bin/muster-sync}
}

# sync_tests MODULE[.CLASS]...
sync_tests() { (cd "$root/tests/interop/sync" && /usr/bin/python3 -B -m unittest -v "$@"); }

run_sync_quick() {
  sync_tests test_etcd.Quick
}

run_sync_etcd() {
  sync_tests test_etcd
}

run_sync_zookeeper() {
  sync_tests test_zookeeper
}

run_sync_frameworks() {
  need_new_go
  (cd "$root/tests/interop/sync/go" && GOFLAGS=-mod=readonly go build -o "$MUSTER_CACHE/sync-go/programs" .)
  sync_tests test_go_programs
}
