# Builds and runs the tests of the lists of Spring's callers without Eureka's client. Sourced by tests/interop/run.

# shellcheck shell=bash
# test_spring_lists BOOT CLOUD KIND...: uses the builds of the balancer's tests, with these versions of Spring.
test_spring_lists() {
  local builds=spring-balancer/$1-$2 kind
  for kind in "${@:3}"; do
    also_reads=$MUSTER_CACHE/spring-starter/stamp need_maven_build "${here:?}/spring_balancer/caller" "$builds/$kind" \
      compile "-P$kind" "-Dkind=$kind" "-Dboot=$1" "-Dcloud=$2" "-Dmuster=$(starter_version)"
  done
  CALLERS=$MUSTER_CACHE/$builds isolated_test "$here/spring_lists/test_lists.py" "${@:3}"
}

run_spring_lists() {
  need_packages iproute2
  need_starter
  test_spring_lists 3.5.7 2025.0.0 nacos consul
  test_spring_lists "${newest_spring_boot:?}" "${newest_spring_cloud:?}" consul
}
