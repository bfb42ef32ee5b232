# Builds and runs the tests of muster-spring-balancer: its calls, its lists, and readiness and shutdown. Sourced by
# tests/interop/run.

# shellcheck shell=bash
# need_spring_kinds PROJECT BOOT CLOUD KIND...: builds these kinds of the application in tests/interop/PROJECT with these
# versions of Spring Boot and Cloud, and sets BUILDS to their folder.
need_spring_kinds() {
  local builds=$1/$2-$3 kind
  need_packages iproute2
  need_starter
  for kind in "${@:4}"; do
    also_reads=$MUSTER_CACHE/spring-starter/stamp need_maven_build "${here:?}/$1" "$builds/$kind" \
      compile "-P$kind" "-Dkind=$kind" "-Dboot=$2" "-Dcloud=$3" "-Dmuster=$(starter_version)"
  done
  export BUILDS=$MUSTER_CACHE/$builds
}

# run_spring_balancer BOOT CLOUD KIND...
run_spring_balancer() {
  need_spring_kinds spring_balancer/caller "$@"
  isolated_test "$here/spring_balancer/test_balancer.py" "${@:3}"
  isolated_test "$here/spring_balancer/test_splits.py" "${@:3}"
  isolated_test "$here/spring_balancer/test_attempts.py"
  isolated_test "$here/spring_balancer/test_aot.py"
}

# test_spring_kinds TEST PROJECT KIND...: with the oldest and the newest Spring. The oldest also gets the kind nacos,
# since the tests' version of Spring Cloud Alibaba is for Spring Boot 3.5.
test_spring_kinds() {
  need_spring_kinds "$2" 3.5.7 2025.0.0 nacos "${@:3}"
  isolated_test "$here/$1" nacos "${@:3}"
  need_spring_kinds "$2" "${newest_spring_boot:?}" "${newest_spring_cloud:?}" "${@:3}"
  isolated_test "$here/$1" "${@:3}"
}
