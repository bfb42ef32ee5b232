# Builds and runs the parts of this folder. Sourced by tests/interop/run and tests/bench/run.

# shellcheck shell=bash
# shellcheck source=../../support/kubernetes.sh
source "${root:?}/tests/support/kubernetes.sh"

# The tests have a ZooKeeper client of their own, kazoo.
need_zookeeper() {
  need_packages "${zookeeper_packages[@]:?}"
  need_python_tools
}

need_sync() {
  need_packages etcd-server openssl
  if [ -z "${SYNC_PROGRAM:-}" ]; then
    need_packages "${sync_packages[@]:?}"
    need_release muster_sync
  fi
  export SYNC_PROGRAM=${SYNC_PROGRAM:-$root/build/release/bin/muster-sync}
}

# sync_tests MODULE[.CLASS]...
sync_tests() { (cd "$root/tests/interop/sync" && python_test -m unittest -v "$@"); }

# With SYNC_PROGRAM, they must be beside it.
sync_unit_tests() {
  local folder="${SYNC_PROGRAM%/*}" program
  if [ "$folder" = "$root/build/release/bin" ]; then need_test_programs muster_sync_tests || return; fi
  for program in core etcd sources zookeeper; do run_test "$folder/sync_${program}_test" || return; done
}

run_sync_quick() {
  sync_unit_tests || return
  need_zookeeper
  sync_tests test_etcd.Quick test_zookeeper.Quick || return
  python_test "$root/tests/compatibility/sync/test_sync.py"
}

run_sync_etcd() {
  need_python_tools  # test_random_faults imports kazoo for its other class
  sync_tests test_etcd test_muster_side test_random_faults.WithEtcd
}

run_sync_zookeeper() {
  need_zookeeper
  sync_tests test_zookeeper test_zookeeper_forms test_random_faults.WithZooKeeper
}

run_sync_kubernetes() {
  need_packages iproute2 mount bind9-dnsutils
  need_kubernetes
  (cd "$root/tests/interop/sync" && isolated_test -m unittest -v test_kubernetes test_pods test_pod_drains \
    test_pods_guide test_busy_api_server)
}

run_sync_regions() { sync_tests test_regions; }

run_sync_zones() {
  need_spring_caller 4
  if [ -z "${MUSTER_BUILD:-}" ]; then
    export MUSTER_BUILD="$root/build/release"
    need_test_programs client_agent
  fi
  sync_tests test_region_callers
}

run_sync_reserves() {
  need_packages iproute2
  need_server_program nginx-light
  need_spring_caller 4
  need_nacos_java java 2.5.1
  (cd "$root/tests/interop/sync" && NACOS_AGENTS=java-2.5.1 isolated_test -m unittest -v test_reserve_callers)
}

run_sync_frameworks() {
  (cd "$root/tests/interop/sync/go" && GOFLAGS=-mod=readonly go build -o "$MUSTER_CACHE/sync-go/programs" .)
  sync_tests test_go_programs
  run_sync_java_programs
}

# The programs of ../nacos, each built once for Nacos and once for ZooKeeper.
run_sync_java_programs() {
  local name
  need_zookeeper
  need_packages iproute2
  export MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC}
  for name in spring dubbo; do
    need_maven_build "$root/tests/interop/nacos/$name" "nacos-$name" compile
    need_maven_build "$root/tests/interop/nacos/$name" "nacos-$name-zookeeper" compile -Pzookeeper
  done
  (cd "$root/tests/interop/sync" && NACOS_AGENTS=spring,dubbo isolated_test -m unittest -v test_java_programs)
}
