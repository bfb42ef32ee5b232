# The builds that tests/run uses, each in build/NAME. CMakePresets.json has their options.
# `root` is the top of the project.

# shellcheck shell=bash
# shellcheck source=../../deploy/build.sh
source "${root:?}/deploy/build.sh"
# shellcheck source=stages.sh
source "$root/tests/support/stages.sh"

# configure NAME: configures the build and locks its directory.
configure() {
  configure_build "$root" "$root/build/$1" --preset "$1"
}

# build NAME [TARGET]...: configures the build, and builds the targets.
build() (
  builds_muster || exit 0
  configure "$1" || exit 1
  [ $# -gt 1 ] || exit 0
  echo "Building ${*:2} in build/$1"
  compile "$root" "$root/build/$1" "${@:2}"
)

# targets_of_build NAME: what the tests of this build need.
targets_of_build() {
  case "$1" in
    release | asan) echo functional all_programs ;;
    shipped) echo musterd muster_cli muster_c muster_sync muster_launcher ;;
    tsan) echo threads ;;
    fuzz) echo fuzzers ;;
    *)
      echo "There is no build '$1'. The builds are release, shipped, asan, tsan and fuzz." >&2
      return 2
      ;;
  esac
}
