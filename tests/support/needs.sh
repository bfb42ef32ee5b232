# The requirements of the interop tests and the benchmarks: Debian packages, tools, the release build and the
# Spring Eureka server. Sourced by tests/interop/run and tests/bench/run; `root` is the top of the project.

# shellcheck shell=bash
# shellcheck source=../../deploy/packages.sh
source "${root:?}/deploy/packages.sh"
# shellcheck source=../../deploy/release.sh
source "$root/deploy/release.sh"
# shellcheck source=builds.sh
source "$root/tests/support/builds.sh"

export MUSTER_CACHE=${MUSTER_CACHE:-$root/build/interop-cache}
export GOCACHE=${GOCACHE:-$root/build/go-cache}  # as in the other tests, so that Go compiles its library only once
mkdir -p "$MUSTER_CACHE"

need_packages() {
  # With RUNLEVEL=1, Debian does not start the services that it installs.
  RUNLEVEL=1 install_packages "$@"
}

# Installs the packages only if the command is missing, since the tool may come from somewhere else.
need_command() {
  local command=$1
  shift
  command -v "$command" >/dev/null || need_packages "$@"
}

# Installs a package such as nginx-light, unless its program is there. Under systemd, Debian starts the service despite
# RUNLEVEL. So this stops the new service, and keeps it from starting with the machine.
need_server_program() {
  local name=${1%%-*} as_root=()
  [ ! -x "/usr/sbin/$name" ] || return 0
  need_packages "$1"
  [ -x "/etc/init.d/$name" ] || return 0
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  quietly "${as_root[@]}" /usr/sbin/invoke-rc.d "$name" stop
  quietly "${as_root[@]}" /usr/sbin/update-rc.d "$name" disable
}

# need_service_program PACKAGE PROGRAM: the same for a package whose unit for systemd has its name.
need_service_program() {
  local as_root=()
  [ ! -x "$2" ] || return 0
  need_packages "$1"
  [ -d /run/systemd/system ] || return 0
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  quietly "${as_root[@]}" systemctl disable --now "$1.service"
}

# need_release [TARGET]...: builds build/release/bin/musterd or these targets, or brings them up to date.
# shellcheck disable=SC2120  # other files give targets
need_release() {
  need_packages "${build_packages[@]:?}"
  if builds_muster; then build_release "$root" "$@" >&2; fi
}

# need_test_programs TARGET...: the same for targets that exist only with the tests.
need_test_programs() {
  need_packages "${build_packages[@]:?}" "${test_packages[@]:?}"
  build release "$@" >&2
}

# need_npm_project SOURCE TARGET: copies the folder's files into the cache, and installs the packages of its lock file.
need_npm_project() {
  local target=$MUSTER_CACHE/$2 file
  mkdir -p "$target"
  for file in "$1"/*.{js,json}; do cmp -s "$file" "$target/${file##*/}" || cp "$file" "$target/"; done
  cmp -s "$target/package-lock.json" "$target/installed-lock.json" ||
    (cd "$target" && npm ci --no-audit --no-fund --ignore-scripts --silent && cp package-lock.json installed-lock.json)
}

# need_venv REQUIREMENTS TARGET [PIP_OPTION]...: makes a virtual environment of Python with these packages in the cache.
need_venv() {
  local target=$MUSTER_CACHE/$2 stamp
  stamp=$(python3 --version && cat "$1") || return
  [ "$(cat "$target/stamp" 2>/dev/null)" != "$stamp" ] || return 0
  python3 -m venv --clear "$target" || return
  "$target/bin/pip" install -q --disable-pip-version-check -r "$1" "${@:3}" || return
  printf '%s\n' "$stamp" >"$target/stamp"
}

# python_test ARGUMENT...: runs Python. isolated_test does so in a network namespace of its own.
python_test() { run_test python3 -B "$@"; }
isolated_test() { run_test "$root/tests/support/isolated" python3 -B "$@"; }

# Builds the project in directory $1 with Maven into the cache directory $2, unless it is built from the same sources.
# Further arguments replace Maven's goal `package`. $also_reads may name another folder that the build reads.
need_maven_build() {
  local source=$1 target=$MUSTER_CACHE/$2 stamp goals=("${@:3}")
  stamp=$(cd "$source" && find . ${also_reads:+"$also_reads"} -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum)
  [ "$(cat "$target/stamp" 2>/dev/null)" != "$stamp" ] || return 0
  echo "building ${source#"$root"/} with Maven" >&2
  mvn -q -B -f "$source/pom.xml" -Dmaven.repo.local="$MUSTER_CACHE/m2" -Dbuild.into="$target" "${goals[@]:-package}" >&2 ||
    return
  printf '%s\n' "$stamp" >"$target/stamp"
}

need_spring() { need_maven_build "$root/tests/interop/eureka-server" eureka-server; }

need_nacos_server() { need_maven_build "$root/tests/interop/nacos/server" nacos-server compile; }

# Installs the starter and the balancer, after their lints and unit tests, into the cache's Maven repository.
need_starter() {
  export MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC}
  also_reads=../testdata need_maven_build "$root/client/spring" spring-starter -Plint install
}

starter_version() { sed -n 's|^  <version>\(.*\)</version>$|\1|p' "$root/client/spring/pom.xml"; }

# need_spring_caller BOOT: builds the caller of tests/interop/spring with the starter, outside the checkout, for
# Spring Boot 3.5 or 4. For another name, two further arguments give the versions of Spring Boot and Spring Cloud.
need_spring_caller() {
  local -A boot=([3.5]=3.5.7 [4]=4.0.7) cloud=([3.5]=2025.0.0 [4]=2025.1.1)
  local project starter
  need_starter
  starter=$(starter_version)
  project=$(mktemp -d)
  cp -r "$root/tests/interop/spring/caller/." "$project"
  sed -i "s/BOOT_VERSION/${2:-${boot[$1]}}/; s/CLOUD_VERSION/${3:-${cloud[$1]}}/; s/STARTER_VERSION/$starter/" \
    "$project/pom.xml"
  cp "$MUSTER_CACHE/spring-starter/stamp" "$project/starter-stamp" # a new starter needs a new build
  need_maven_build "$project" "spring-caller-$1"
  rm -rf "$project"
}
