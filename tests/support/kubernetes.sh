# Sourced by the tests and benchmarks that need a real control plane; `root` is the top of the project.

# shellcheck shell=bash
# Installs Kubernetes, etcd and Helm, and puts them on the PATH.
need_kubernetes() {
  local tools="${root:?}/build/kubernetes"
  if [ ! -x "$tools/bin/helm" ]; then
    command -v micromamba >/dev/null || { echo "It needs micromamba, to get Kubernetes from conda-forge." >&2 && return 1; }
    echo "Installing Kubernetes, etcd and Helm from conda-forge into build/kubernetes."
    micromamba create --quiet --yes --prefix "$tools" --override-channels --channel conda-forge \
      kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16 || return
  fi
  export PATH="$tools/bin:$PATH"
}
