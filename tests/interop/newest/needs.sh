# Runs muster with the newest OpenSSL and Spring. The other tests use the system's OpenSSL, and the oldest Spring that
# muster supports. Sourced by tests/interop/run.

# shellcheck shell=bash
# Raise these before each release. docs/reference/tested.md names them too.
newest_openssl=3.6.5
newest_spring_boot=4.2.1
newest_spring_cloud=2026.0.1

run_newest_openssl() {
  need_conda newest/openssl "openssl=$newest_openssl"
  PATH=$MUSTER_CACHE/newest/openssl/bin:$PATH python_test "${root:?}/tests/interop/newest/test_key_exchange.py"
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
