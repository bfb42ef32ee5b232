# Builds the agents of this folder into $MUSTER_CACHE. Sourced by tests/interop/run.

# shellcheck shell=bash
need_nacos_java() {
  MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC} \
    need_maven_build "${here:?}/nacos/$1" "nacos-$1${2:+-$2}" compile ${2:+"-Dnacos.version=$2"}
}

# run_nacos SCENARIO AGENT,...
run_nacos() {
  local agent
  need_packages iproute2 openssl
  for agent in ${2//,/ }; do
    case $agent in
      java-*) need_nacos_java java "${agent#java-}" ;;
      spring | dubbo) need_nacos_java "$agent" ;;
      node) need_npm_project "$here/nacos/node" nacos-node ;;
      python) need_venv "$here/nacos/python/requirements.txt" nacos-python ;;
      go) (cd "$here/nacos/go" && GOFLAGS=-mod=readonly go build -o "$MUSTER_CACHE/nacos-go/agent" .) ;;
    esac
  done
  NACOS_AGENTS=$2 isolated_test "$here/nacos/$1.py"
}
