# Builds muster, and shows the time that is left. deploy/release.sh and tests/run source this file; they must set
# pipefail.

# shellcheck shell=bash
# after SECONDS: prints the time in a readable form.
after() {
  if [ "$1" -lt 60 ]; then printf '%d s' "$1"; else printf '%d min %d s' "$(($1 / 60))" "$(($1 % 60))"; fi
}

# lock_build DIRECTORY: one build at a time in each directory. The lock lasts until file descriptor 9 is closed.
lock_build() {
  mkdir -p "$1"
  exec 9>"$1/.lock"
  if ! flock -n 9; then
    echo "Another run builds in $1. Waiting for it."
    flock 9
  fi
}

# cached DIRECTORY NAME: prints what CMake has noted about this build, if anything.
cached() { sed -n "s/^$2:INTERNAL=//p" "$1/CMakeCache.txt" 2>/dev/null || true; }

# check_toolchain ROOT: says what to install if CMake or the compiler is missing, or if CMake is too old to read the
# presets. CMake then checks the compiler.
check_toolchain() {
  local needed found='' compiler="${CXX:-c++}" fault
  needed="$(sed -n 's/^cmake_minimum_required(VERSION \(.*\))$/\1/p' "$1/CMakeLists.txt" 2>/dev/null)" || true
  if ! found="$(cmake --version 2>/dev/null | sed -n '1s/.* //p')"; then
    fault='The command cmake is missing.'
  elif ! printf '%s\n' "$needed" "$found" | sort -CV; then
    fault="CMake $found is too old."
  elif ! command -v "${compiler%% *}" >/dev/null; then
    fault="The command $compiler is missing."
  else
    return 0
  fi
  echo "$fault Install GCC 16 and CMake 4.4, or later ones. deploy/toolchain installs both from conda-forge."
  return 1
}

# configure_build ROOT DIRECTORY CMAKE_OPTION... locks the directory too. It uses Ninja and ccache if they are
# installed.
configure_build() {
  local root="$1" directory="$2" generator=Ninja made_in made_for unusable=''
  shift 2
  check_toolchain "$root" >&2 || return
  command -v ninja >/dev/null || generator='Unix Makefiles'
  command -v ccache >/dev/null || set -- "$@" -DCMAKE_CXX_COMPILER_LAUNCHER=
  lock_build "$directory"
  made_in="$(cached "$directory" CMAKE_CACHEFILE_DIR)" made_for="$(cached "$directory" CMAKE_GENERATOR)"
  [ "${made_for:-$generator}" = "$generator" ] || unusable="made for $made_for"
  [ "${made_in:-$directory}" -ef "$directory" ] || unusable="copied from $made_in"
  if [ -n "$unusable" ]; then
    echo "$directory was $unusable and cannot be used here. Building anew."
    find "$directory" -mindepth 1 -maxdepth 1 ! -name .lock -exec rm -rf {} +
  fi
  local log="$directory/configure.log" configure=(cmake -G "$generator" -S "$root" -B "$directory" "$@")
  if "${configure[@]}" >"$log" 2>&1; then return; fi
  # The project asks for --fresh if the compiler is too old. The one that CMake remembers may have been replaced since.
  if grep -q -e --fresh "$log" && "${configure[@]}" --fresh >"$log" 2>&1; then return; fi
  cat "$log" >&2
  echo "CMake failed; the lines above say why." >&2
  return 1
}

# memory_kib ROOT: prints the available memory of the machine, or the lowest limit of this process's control group and
# its parents if that is less. ROOT is the folder that has proc and sys.
memory_kib() {
  local kib group file bytes
  kib="$(sed -n 's/^MemAvailable: *\([0-9]*\) kB$/\1/p' "$1/proc/meminfo" 2>/dev/null)" || return 0
  while IFS= read -r group; do
    while [[ "$group" == */* ]]; do
      group="${group%/*}"
      for file in "$group/memory.max" "memory/$group/memory.limit_in_bytes"; do
        bytes="$(cat "$1/sys/fs/cgroup/$file" 2>/dev/null)" || continue
        if [[ "$bytes" =~ ^[0-9]{1,18}$ ]] && ((bytes / 1024 < kib)); then kib=$((bytes / 1024)); fi
      done
    done
  done < <(sed -En 's,^[0-9]+:(memory)?:(.*),\2/,p' "$1/proc/self/cgroup" 2>/dev/null)
  echo "$kib"
}

# compiler_jobs CORES [MEMORY_KIB]: prints how many compilers can run at once without exhausting the memory.
compiler_jobs() {
  local largest_batch_kib=2600000 jobs="$1"
  if [ -n "${2:-}" ] && (($2 / largest_batch_kib < jobs)); then jobs=$(($2 / largest_batch_kib)); fi
  echo $((jobs > 1 ? jobs : 1))
}

# compile ROOT DIRECTORY TARGET...: builds the targets. ccache also finds files that were compiled in another checkout.
# Without the sloppiness it would keep nothing that uses a precompiled header.
compile() {
  local root="$1" directory="$2" status=0
  local jobs="${CMAKE_BUILD_PARALLEL_LEVEL:-$(compiler_jobs "$(nproc)" "$(memory_kib /)")}"
  shift 2
  CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_NOHASHDIR=1 CCACHE_BASEDIR="$root" NINJA_STATUS='[%f/%t %e] ' \
    cmake --build "$directory" --target "$@" -j "$jobs" 2>&1 | show_steps || status=$?
  [ "$status" = 0 ] || echo "The build in $directory failed; the lines above say why." >&2
  return "$status"
}

# Replaces ninja's steps by one line every ten seconds, and prints everything else.
show_steps() {
  local line next=10
  while IFS= read -r line; do
    if ! [[ "$line" =~ ^\[([0-9]+)/([0-9]+)\ ([0-9]+)\.[0-9]*\] ]]; then
      printf '%s\n' "$line"
      continue
    fi
    local made="${BASH_REMATCH[1]}" all="${BASH_REMATCH[2]}" seconds="${BASH_REMATCH[3]}"
    if [ "$seconds" -ge "$next" ] && [ "$made" -lt "$all" ]; then
      printf '  %d of %d steps after %s; about %s left\n' "$made" "$all" "$(after "$seconds")" \
        "$(after $((seconds * (all - made) / made)))"
      next=$((seconds + 10))
    fi
  done
}
