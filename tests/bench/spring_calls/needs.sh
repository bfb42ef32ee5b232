# Builds the applications of the benchmark `spring-calls`. Sourced by tests/bench/run and tests/interop/run.

# shellcheck shell=bash
# need_spring_calls [ARGUMENT]...: builds what play.py needs for these arguments, and sets APPLICATIONS to its folder.
need_spring_calls() {
  local all=" ${*//=/ } " boot=3.5.7 cloud=2025.0.0 builds kind
  if [[ $all == *" --boot newest "* ]]; then
    # shellcheck source=../../interop/newest/needs.sh
    source "${root:?}/tests/interop/newest/needs.sh"
    boot=${newest_spring_boot:?} cloud=${newest_spring_cloud:?}
  fi
  need_packages iproute2
  need_starter
  [[ $all == *" --setups "* && $all != *eureka* ]] || need_spring
  builds=spring-calls/$(starter_version)-$boot-$cloud
  for kind in instance servlet reactive; do
    also_reads=$MUSTER_CACHE/spring-starter/stamp need_maven_build "$root/tests/bench/spring_calls/applications" \
      "$builds/$kind" package "-P$kind" "-Dkind=$kind" "-Dboot=$boot" "-Dcloud=$cloud" "-Dmuster=$(starter_version)"
  done
  export APPLICATIONS=$MUSTER_CACHE/$builds
}
