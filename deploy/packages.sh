# Lists the Debian 12 packages that muster needs, and installs missing ones. The scripts in deploy and tests/run source
# this file.
#
# libboost1.81-dev replaces Debian's default libboost-dev, which is 1.74 and too old. The two packages conflict.

# shellcheck shell=bash disable=SC2034
build_packages=(
  g++ cmake ninja-build ccache pkg-config
  libboost1.81-dev nlohmann-json3-dev libspdlog-dev libssl-dev libpugixml-dev libtomlplusplus-dev libcli11-dev
  prometheus-cpp-dev libsimdjson-dev libdeflate-dev zlib1g-dev libxxhash-dev
)

# `tests/run` needs these, too.
test_packages=(
  catch2 curl openssl python3 prometheus libfaketime clang-format-14 shellcheck
  golang-go nodejs  # for client/go and client/node
)
# For deploy/package. dpkg-shlibdeps finds the libraries that the program needs; it uses `file`.
package_packages=(dpkg-dev file binutils gzip)
# For tests/package.
package_test_packages=(adduser systemd util-linux mount iproute2 procps man-db logrotate)
# For deploy/compose/demo. Its option --networks needs iproute2.
demo_packages=(python3 python3-yaml iproute2)
# For the tests with a browser. chromium installs a hundred packages, so no other list has it.
demo_test_packages=(chromium nginx-light)
cluster_packages=(iproute2 util-linux mount)
fuzz_packages=(clang-14 libclang-rt-14-dev)
tidy_packages=(clang-tidy-14)

# missing_packages PACKAGE...: prints the packages that are not installed.
missing_packages() {
  local name
  for name in "$@"; do
    [ "$(dpkg-query -W -f='${db:Status-Status}' "$name" 2>/dev/null)" = installed ] || printf '%s\n' "$name"
  done
}

# install_packages PACKAGE...: installs those that are missing, as root or with sudo. Prints nothing if all are
# installed. If it cannot install them, it prints what to do, and fails.
install_packages() {
  local missing=() as_root=()
  mapfile -t missing < <(missing_packages "$@")
  [ "${#missing[@]}" -gt 0 ] || return 0
  if ! command -v apt-get >/dev/null; then
    echo "These Debian packages are needed, and there is no apt-get to install them: ${missing[*]}" >&2
    return 1
  fi
  if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
      echo "These packages are needed. Install them as root, then run this again: apt-get install ${missing[*]}" >&2
      return 1
    fi
    as_root=(sudo)
  fi
  echo "Installing ${#missing[@]} Debian packages: ${missing[*]}" >&2
  local apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300)
  "${apt[@]}" update >&2 && "${apt[@]}" install --no-install-recommends "${missing[@]}" >&2
}
