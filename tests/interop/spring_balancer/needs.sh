# Builds and runs the tests of the balancer for Spring. Sourced by tests/interop/run.

# shellcheck shell=bash
# run_spring_balancer BOOT CLOUD KIND...: tests these kinds of caller with these versions of Spring Boot and Cloud.
run_spring_balancer() {
  local builds=spring-balancer/$1-$2 kind
  need_packages iproute2
  need_starter
  for kind in "${@:3}"; do
    also_reads=$MUSTER_CACHE/spring-starter/stamp need_maven_build "${here:?}/spring_balancer/caller" "$builds/$kind" \
      compile "-P$kind" "-Dkind=$kind" "-Dboot=$1" "-Dcloud=$2" "-Dmuster=$(starter_version)"
  done
  CALLERS=$MUSTER_CACHE/$builds isolated_test "$here/spring_balancer/test_balancer.py" "${@:3}"
  CALLERS=$MUSTER_CACHE/$builds isolated_test "$here/spring_balancer/test_attempts.py"
}
