# The builds that tests/run uses, each in build/NAME. `root` is the top of the project.

# shellcheck shell=bash
# shellcheck source=../../deploy/build.sh
source "${root:?}/deploy/build.sh"

# configure NAME: configures the build and locks its directory.
configure() {
  # With sanitizers, clang compiles twice as fast as g++. The release build judges the warnings.
  local options sanitized=(-DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG="-O1 -g1" -DCMAKE_CXX_COMPILER=clang++
    -DMUSTER_WERROR=OFF)
  case "$1" in
    release) options=(-DCMAKE_BUILD_TYPE=Release) ;;  # as in deploy/release.sh
    asan) options=("${sanitized[@]}" "-DMUSTER_SANITIZE=address,undefined") ;;
    tsan) options=("${sanitized[@]}" -DMUSTER_SANITIZE=thread) ;;
    fuzz) options=("${sanitized[@]}" "-DMUSTER_SANITIZE=address,undefined" -DMUSTER_FUZZ=ON) ;;
    batches) options=(-DCMAKE_BUILD_TYPE=Debug -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON) ;;
    *) targets_of_build "$1" || return ;;
  esac
  configure_build "$root" "$root/build/$1" -DMUSTER_TESTS=ON "${options[@]}"
}

# build NAME [TARGET]...: configures the build, and builds the targets.
build() (
  configure "$1" || exit 1
  [ $# -gt 1 ] || exit 0
  echo "Building ${*:2} in build/$1"
  compile "$root" "$root/build/$1" "${@:2}"
)

# targets_of_build NAME: what the tests of this build need.
targets_of_build() {
  case "$1" in
    release | asan) echo functional all_programs ;;
    tsan) echo threads ;;
    fuzz) echo fuzzers ;;
    *)
      echo "There is no build '$1'. The builds are release, asan, tsan and fuzz." >&2
      return 2
      ;;
  esac
}
