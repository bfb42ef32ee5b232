# Installs and runs the parts of this folder. Sourced by tests/interop/run and tests/bench/run.

# shellcheck shell=bash
# need_conda FOLDER NAME=VERSION...: installs those from conda-forge that this folder of the cache lacks.
need_conda() {
  local folder=$MUSTER_CACHE/$1 verb=create missing=() package
  for package in "${@:2}"; do compgen -G "$folder/conda-meta/${package/=/-}-*" >/dev/null || missing+=("$package"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v micromamba >/dev/null || { echo "This needs micromamba, to get ${missing[*]} from conda-forge." >&2 && return 1; }
  [ ! -d "$folder/conda-meta" ] || verb=install
  micromamba "$verb" --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "${missing[@]}" >&2
}

need_conda_programs() { need_conda consul-programs "$@"; }

need_consul() { need_conda_programs consul=1.7.3; }

consul_program() { python_test "${root:?}/tests/interop/consul/$1.py" "${@:2}"; }

run_consul_dialogues() {
  need_consul
  consul_program dialogues
}

run_consul_import() {
  need_consul
  need_sync
  consul_program test_import
}

need_consul_libraries() {
  need_npm_project "$root/tests/interop/consul/node" consul-libraries
  need_venv "$root/tests/interop/consul/python/requirements.txt" consul-libraries/python
}

run_consul_quick() {
  need_packages iproute2
  need_consul_libraries
  isolated_test "$root/tests/interop/consul/test_programs.py" Libraries.test_python Libraries.test_node
}

need_consul_go_programs() {
  local source=$root/tests/interop/consul target=$MUSTER_CACHE/consul-libraries
  # Neither Debian nor conda-forge has consul-template.
  (cd "$source/go" && GOFLAGS=-mod=readonly go build -o "$target/go-program" . &&
    GOFLAGS=-mod=readonly go build -o "$target/gokit" ./gokit &&
    GOFLAGS=-mod=readonly go build -o "$target/consul-template" github.com/hashicorp/consul-template)
}

run_consul_programs() {
  need_packages iproute2
  need_conda_programs consul=1.7.3 prometheus=2.34.0 traefik=3.7.1
  need_consul_libraries
  need_consul_go_programs
  isolated_test "$root/tests/interop/consul/test_programs.py" || return
  isolated_test "$root/tests/interop/consul/test_frameworks.py"
}

need_consul_java() {
  local source=$root/tests/interop/consul
  export MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC}
  need_maven_build "$source/orbitz" consul-java/orbitz compile \
    -Dclient.group=com.orbitz.consul -Dclient=com.orbitz.consul -Dclient.version=1.5.3
  need_maven_build "$source/orbitz" consul-java/kiwiproject compile \
    -Dclient.group=org.kiwiproject -Dclient=org.kiwiproject.consul -Dclient.version=1.9.0
  need_maven_build "$source/micronaut" consul-java/micronaut compile
}

run_consul_java() {
  need_packages iproute2
  need_consul_java
  isolated_test "$root/tests/interop/consul/test_java.py"
}

# need_consul_spring NAME CLIENT BOOT CLOUD
need_consul_spring() {
  MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC} need_maven_build \
    "$root/tests/interop/consul/spring" "consul-spring/$1" compile "-Dclient=$2" "-Dboot=$3" "-Dcloud=$4"
}

run_consul_spring() {
  need_packages iproute2
  need_server_program haproxy
  need_conda_programs traefik=3.7.1
  need_consul_spring consul-4 consul-discovery 3.5.7 2025.0.0
  need_consul_spring consul-5 consul-discovery 4.0.10 2025.1.5
  need_consul_spring eureka netflix-eureka-client 3.5.7 2025.0.0
  isolated_test "$root/tests/interop/consul/test_haproxy.py" || return
  isolated_test "$root/tests/interop/consul/test_spring.py"
}

run_consul_keys() {
  need_packages iproute2 openssl
  need_server_program haproxy
  need_consul
  need_consul_spring keys consul-all 3.5.7 2025.0.0
  isolated_test "$root/tests/interop/consul/test_keys.py"
}

run_consul_terraform() {
  need_packages iproute2 openssl
  need_conda_programs opentofu=1.11.5 terraform-provider-consul=2.23.0
  isolated_test "$root/tests/interop/consul/test_terraform.py"
}
