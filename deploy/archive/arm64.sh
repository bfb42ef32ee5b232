# Cross-builds for arm64. `root` is the top of the project. Source deploy/packages.sh and deploy/build.sh before this
# file.

# shellcheck shell=bash
arm64_sysroot="${root:?}/build/sysroot/arm64"

# Installs the cross compiler, and unpacks GCC's library and those of Debian.
prepare_arm64() {
  local wanted=("${library_packages[@]:?}" "${sync_packages[@]:?}" "${catch_package:?}") choices libraries=()
  install_packages "${build_packages[@]:?}" "${arm64_packages[@]:?}" "${wanted[@]}" || return
  # Of several choices, it takes the one that this system uses.
  for choices in "${wanted[@]}"; do libraries+=("$(installed_package "$choices")"); done
  [ -d "$arm64_sysroot.gcc/arm64/lib/gcc" ] || "$root/deploy/toolchain" "$arm64_sysroot.gcc" arm64 >/dev/null || return
  "$root/deploy/archive/sysroot" arm64 "$arm64_sysroot" "${libraries[@]}"
}

# build_arm64 TARGET...: builds unit tests.
build_arm64() (
  prepare_arm64 || exit 1
  echo "Building $* in build/arm64. The first time takes some minutes, later ones seconds."
  configure_build "$root" "$root/build/arm64" --preset arm64 && CCACHE_DEPEND=1 compile "$root" "$root/build/arm64" "$@"
)
