# Makes the two release builds: the quick one in build/release, for deploy/quickstart and the tests, and the fully
# optimised one in build/shipped, for deploy/package and the benchmarks.

# shellcheck shell=bash
# shellcheck source=build.sh
source "$(dirname "${BASH_SOURCE[0]}")/build.sh"

# configure_release ROOT: if the tests were configured here and their packages are gone, the daemon still builds.
configure_release() {
  configure_build "$1" "$1/build/release" --preset programs 2>/dev/null ||
    configure_build "$1" "$1/build/release" --preset programs -DMUSTER_TESTS=OFF
}

# build_release ROOT [TARGET]...: builds build/release/bin/musterd or other targets, or brings them up to date.
# tests/run builds in the same directory, so both share the daemon.
build_release() {
  local root="$1" directory="$1/build/release"
  shift
  [ $# -gt 0 ] || set -- musterd
  echo "Building $* in build/release. The first time takes some minutes, later ones seconds."
  configure_release "$root" || return
  # ccache then takes the list of headers from the compiler, instead of running the preprocessor once more.
  CCACHE_DEPEND=1 compile "$root" "$directory" "$@" || return
  exec 9>&-
}

# build_shipped ROOT PRESET TARGET...: builds in build/PRESET, which is shipped or shipped-arm64. It uses the CXXFLAGS,
# CPPFLAGS and LDFLAGS of this call, where CMake would keep those of the first.
build_shipped() {
  local root="$1" preset="$2"
  shift 2
  echo "Building $* in build/$preset. The first time takes some minutes, later ones seconds."
  configure_build "$root" "$root/build/$preset" --preset "$preset" \
    -U CMAKE_CXX_FLAGS -U MUSTER_CPPFLAGS -U 'CMAKE_*_LINKER_FLAGS' -U MUSTER_PIE_BY_DEFAULT || return
  CCACHE_DEPEND=1 compile "$root" "$root/build/$preset" "$@" || return
  exec 9>&-
}
