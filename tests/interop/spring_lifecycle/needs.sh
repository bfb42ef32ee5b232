# Builds and runs the tests of a Spring instance's readiness and shutdown. Sourced by tests/interop/run.

# shellcheck shell=bash
# spring_lifecycle_with BOOT CLOUD KIND...: tests these kinds of application with these versions.
spring_lifecycle_with() {
  local builds=spring-lifecycle/$1-$2 kind
  for kind in "${@:3}"; do
    also_reads=$MUSTER_CACHE/spring-starter/stamp need_maven_build "${here:?}/spring_lifecycle/app" "$builds/$kind" \
      compile "-P$kind" "-Dboot=$1" "-Dcloud=$2" "-Dmuster=$(starter_version)"
  done
  APPS=$MUSTER_CACHE/$builds isolated_test "$here/spring_lifecycle/test_lifecycle.py" "${@:3}"
}

# The tests' version of Spring Cloud Alibaba, which has Nacos's client, is for Spring Boot 3.5.
run_spring_lifecycle() {
  need_packages iproute2
  need_starter
  spring_lifecycle_with 3.5.7 2025.0.0 servlet reactive nacos consul
  spring_lifecycle_with "${newest_spring_boot:?}" "${newest_spring_cloud:?}" servlet reactive consul
}
