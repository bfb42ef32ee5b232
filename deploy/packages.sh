# Lists the packages of Debian and Ubuntu that muster needs, and installs missing ones. The scripts in deploy and
# tests/run source this file. Debian's GCC, CMake, Go, Java, Node.js and Python are too old: see deploy/toolchain.
#
# `a|b` means: either of them, and if neither is installed, the first one that the system offers.
#
# Debian 12's default libboost-dev is 1.74 and too old. It conflicts with libboost1.81-dev, which replaces it.

# shellcheck shell=bash disable=SC2034
library_packages=(
  'libboost1.81-dev|libboost1.83-dev|libboost1.88-dev|libboost1.90-dev'
  nlohmann-json3-dev libcli11-dev libprotozero-dev
  libspdlog-dev libssl-dev libpugixml-dev prometheus-cpp-dev libsimdjson-dev libdeflate-dev zlib1g-dev libxxhash-dev
  libnghttp2-dev libsqlite3-dev libldns-dev libtomlplusplus-dev
)
build_packages=(libc6-dev binutils make ninja-build ccache pkg-config "${library_packages[@]}")

# `tests/run` needs these, too.
catch_package='libcatch2-dev|catch2'
test_packages=(
  "$catch_package" curl openssl prometheus libfaketime clang-format-22 shellcheck
  zsh fish groff-base  # for the completions and the manual page of client/cli
  python3-h2  # for tests/support/nacos_grpc.py
  iproute2  # for tests/support/isolated
  dpkg-dev  # for a packager's flags
  'g++-12|g++-14'  # too old: the tests check what its users are told
  bind9-dnsutils  # for tests/support/dig.py
)
# For deploy/package. dpkg-shlibdeps finds the libraries that the program needs; it uses `file`.
package_packages=(dpkg-dev file gzip)
# For muster-sync, beside build_packages.
sync_packages=(libzookeeper-mt-dev)
# For the bill of materials in the archive.
archive_packages=(python3)
# For the archive for arm64 on another machine, and for its tests.
arm64_packages=(clang-22 lld-22 llvm-22 python3)
arm64_test_packages=(qemu-user-static iproute2 util-linux mount)
# For tests/archive.
archive_test_packages=(debootstrap debian-archive-keyring busybox-static dnsmasq-base iproute2 util-linux mount)
# For tests/package.
package_test_packages=(debootstrap debian-archive-keyring adduser systemd util-linux mount iproute2 procps man-db logrotate)
# For deploy/compose/demo. Its option --networks needs iproute2.
demo_packages=(python3-yaml iproute2)
# For the tests with a browser. chromium installs a hundred packages, so no other list has it.
demo_test_packages=(chromium nginx-light redis-server)
# For tests/console, beside those. The console prefers this font, and the README's picture shows it.
console_test_packages=(fonts-inter)
# For the part `proxies` of tests/interop.
proxy_packages=(haproxy nginx-light apache2-bin)
# For tests/support/zookeeper_servers.py. The system service is in another package, zookeeperd.
zookeeper_packages=(zookeeper)
instruction_packages=(valgrind util-linux)
cluster_packages=(iproute2 util-linux mount)
# For the builds with sanitizers. llvm has the program that finds the names in their reports.
sanitizer_packages=(clang-22 libclang-rt-22-dev llvm-22)
linter_packages=(clang-tidy-22 "${sync_packages[@]}" git)

is_installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
is_offered() { LC_ALL=C apt-cache policy "$1" 2>/dev/null | grep 'Candidate: [^(]' >/dev/null; }

# installed_package CHOICES: prints the first one that is installed, or fails.
installed_package() {
  local name
  for name in ${1//|/ }; do
    if is_installed "$name"; then echo "$name" && return; fi
  done
  return 1
}

# missing_package CHOICES: prints the package to install, or nothing.
missing_package() {
  local choices name
  IFS='|' read -ra choices <<<"$1"
  if installed_package "$1" >/dev/null; then return; fi
  if [[ "$1" == *'|'* ]]; then
    for name in "${choices[@]}"; do
      if is_offered "$name"; then
        printf '%s\n' "$name"
        return
      fi
    done
  fi
  printf '%s\n' "${choices[0]}"
}

# missing_packages PACKAGE...: prints the packages that are not installed.
missing_packages() {
  local choices
  for choices in "$@"; do missing_package "$choices"; done
}

# quietly COMMAND...: runs the command, and prints its output only if it fails. Every 30 seconds it shows the last line.
quietly() {
  local line output='' next=$((SECONDS + 30))
  while IFS= read -r line || [ -n "$line" ]; do
    output+="$line"$'\n'
    if [ "$SECONDS" -ge "$next" ] && [ -n "$line" ]; then
      printf '  %.100s\n' "$line" >&2
      next=$((SECONDS + 30))
    fi
  done < <("$@" </dev/null 2>&1)
  if wait $!; then return; fi
  printf '%s' "$output" >&2
  return 1
}

can_be_root() { [ "$(id -u)" -eq 0 ] || command -v sudo >/dev/null; }

# apt_get ARGUMENT...: runs it as root or with sudo, and without questions.
apt_get() {
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0)
  [ "$(id -u)" -eq 0 ] || apt=(sudo "${apt[@]}")
  quietly "${apt[@]}" "$@"
}

update_package_lists() {
  echo "Asking apt which packages the system offers." >&2
  apt_get update
}

# install_offered PACKAGE...: installs those that are missing. The lists must be up to date.
install_offered() {
  local missing=()
  mapfile -t missing < <(missing_packages "$@")
  echo "Installing ${#missing[@]} packages: ${missing[*]}" >&2
  apt_get install --no-install-recommends "${missing[@]}"
}

# install_packages PACKAGE...: installs those that are missing, as root or with sudo. Prints nothing if all are
# installed. If it cannot install them, it prints what to do, and fails.
install_packages() {
  local missing=()
  mapfile -t missing < <(missing_packages "$@")
  [ "${#missing[@]}" -gt 0 ] || return 0
  if ! command -v apt-get >/dev/null; then
    echo "These Debian packages are needed, and there is no apt-get to install them: ${missing[*]}" >&2
    return 1
  fi
  if ! can_be_root; then
    echo "These packages are needed. Install them as root, then run this again: apt-get install ${missing[*]}" >&2
    return 1
  fi
  if update_package_lists && install_offered "$@"; then return; fi
  echo "apt-get failed; the lines above say why." >&2
  return 1
}
