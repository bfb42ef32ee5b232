# Builds the daemon of an earlier commit. `root` is the top of the project. Source deploy/packages.sh and
# deploy/release.sh before this file.

# shellcheck shell=bash
# build_commit COMMIT [BUILD_TYPE [FOLDER]]: builds its daemon below FOLDER, unless it is there, and prints the path. The
# type is Release, as it is shipped, or None, which does not optimise and takes half the time.
build_commit() (
  type=${2:-Release}
  install_packages git "${build_packages[@]:?}" >&2 || exit 1
  if ! hash=$(git -C "${root:?}" rev-parse --quiet --verify "$1^{commit}"); then
    echo "This clone has no commit '$1'. If it is shallow, run: git fetch --unshallow" >&2
    exit 1
  fi
  folder=${3:-$root/build/upgrade}/$hash-$type
  lock_build "$folder" >&2
  # A daemon that was built earlier no longer starts if the system's libraries have been replaced.
  if ! "$folder/bin/musterd" --version >/dev/null 2>&1; then
    echo "Building the daemon of $1 in ${folder#"$root"/}" >&2
    mkdir -p "$folder/source"
    git -C "$root" archive "$hash" | tar -x -C "$folder/source" || exit 1
    options=()
    # Earlier commits have shipped their plain release build.
    if [ "$type" = Release ] && grep -qs '"shipped"' "$folder/source/CMakePresets.json"; then options=(--preset shipped); fi
    # ccache finds the objects of another checkout only if the build lies within the sources.
    (configure_build "$folder/source" "$folder/source/build" "${options[@]}" -DCMAKE_BUILD_TYPE="$type" -DMUSTER_TESTS=OFF \
      -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DMUSTER_WERROR=OFF &&
      compile "$folder/source" "$folder/source/build" musterd) >&2 || exit 1
    # lib has the C++ runtime, which the daemon finds beside its own folder. Earlier commits use the system's.
    rm -rf "${folder:?}"/{bin,lib}
    [ ! -d "$folder/source/build/lib" ] || cp -rL "$folder/source/build/lib" "$folder/" || exit 1
    mv "$folder/source/build/bin" "$folder/" || exit 1
    rm -rf "$folder/source"
  fi
  echo "$folder/bin/musterd"
)
