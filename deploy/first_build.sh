# Builds musterd for deploy/quickstart, on a system that may lack apt or be too old. If it cannot, it ends the script
# with the reason and with another way to try muster. `root` is the top of the project.
#
# macOS has bash 3.2, so nothing newer may run before the check for Linux.

# shellcheck shell=bash
# shellcheck source=packages.sh
source "${root:?}/deploy/packages.sh"
# shellcheck source=release.sh
source "$root/deploy/release.sh"

not_installed=''  # why the missing packages were not installed

# cannot_build REASON...: ends the script.
cannot_build() {
  local reason compose="$root/deploy/compose/compose.yaml"
  {
    printf '\nmuster cannot be built here.\n'
    for reason in "$not_installed" "$@"; do
      [ -z "$reason" ] || printf '  %s\n' "$reason"
    done
    echo 'docs/guides/install.md says what a build needs, and how to make an archive that runs on any Linux.'
    printf '\nWith Docker, this command runs three nodes and a demo shop at http://127.0.0.1:8080:\n\n'
    printf '  docker compose -f %q up --build\n' "${compose#"$PWD"/}"
  } >&2
  exit 1
}

# first_not_offered PACKAGE...: prints the first package that is missing, and that apt cannot install either.
first_not_offered() {
  local name
  for name in $(missing_packages "$@"); do
    if is_offered "$name"; then continue; fi
    echo "$name"
    return
  done
}

# try_to_install PACKAGE...: installs all that are missing, or none. In that case it sets `not_installed`.
try_to_install() {
  local lacking
  if ! command -v apt-get >/dev/null; then
    not_installed='This system has no apt-get, so nothing was installed.'
  elif [ -z "$(missing_packages "$@")" ]; then
    return
  elif ! can_be_root; then
    not_installed='Packages are missing, and there is no sudo. Run this as root to install them.'
  elif ! update_package_lists; then
    not_installed='apt-get could not update its lists, so nothing was installed.'
  elif lacking="$(first_not_offered "$@")" && [ -n "$lacking" ]; then
    not_installed="This system is probably too old: apt does not offer $lacking. Nothing was installed."
  elif ! install_offered "$@"; then
    not_installed='apt-get could not install the missing packages; the lines above say why.'
  fi
}

# first_cmake_error LOG: prints the first paragraph of the first error, in one line.
first_cmake_error() {
  sed -n '/^CMake Error/,$ { /^$/q; s/^CMake Error\( at .*\)\?://; p; }' "$1" | tr -s '\n ' ' ' | sed 's/^ //; s/ $//'
}

first_build() {
  local log="$root/build/release/configure.log" fault tool
  [ "$(uname -s)" = Linux ] || cannot_build 'musterd runs only on Linux.'
  fault="$(check_toolchain "$root")" || cannot_build "$fault"
  try_to_install "${build_packages[@]}" curl
  for tool in curl flock setsid; do
    command -v "$tool" >/dev/null || cannot_build "The command $tool is missing."
  done
  { mkdir -p "$root/build/release" && [ -w "$root/build/release" ]; } 2>/dev/null ||
    cannot_build "This user cannot write to $root/build/release."
  configure_release "$root" 2>/dev/null ||
    cannot_build "CMake says: $(first_cmake_error "$log")" "Its whole output is in ${log#"$PWD"/}."
  exec 9>&-
  build_release "$root" || cannot_build 'The build failed; the lines above say why.'
}
