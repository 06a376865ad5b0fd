# Functions shared by the verbs. Source it with BARNABAS_ROOT set; changes to the project's root.
cd "$BARNABAS_ROOT"

die() { echo "dev: $*" >&2; exit 1; }
say() { echo "dev: $*" >&2; }

cores() { nproc; }

can_be_root() { [ "$(id -u)" = 0 ] || command -v sudo >/dev/null; }

as_root() {
  can_be_root || die "not root and no sudo here; as root, run: $*"
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# Prints the packages of the given groups that are missing and whose command is missing, too.
missing_packages() {
  local group package command
  while read -r group package command; do
    case " $* " in *" $group "*) ;; *) continue ;; esac
    if [ -n "$command" ] && command -v "$command" >/dev/null; then continue; fi
    if dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null | grep -qx installed; then continue; fi
    echo "$package"
  done < <(sed '/^#/d;/^ *$/d' dev.d/packages.txt)
}

# Installs the missing packages of the given groups; takes a few milliseconds if there are none.
need() {
  local missing
  missing=$(missing_packages "$@")
  [ -n "$missing" ] || return 0
  command -v apt-get >/dev/null || die "no apt-get here; install by hand what stands for: " $missing
  # Checked here, because the output of the commands below goes to a file.
  can_be_root || die "packages are missing, and there is no sudo here; as root, run: apt-get install" $missing
  say "installing" $missing
  local log
  log=$(mktemp)
  if ! { as_root env DEBIAN_FRONTEND=noninteractive apt-get update &&
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $missing; } \
    >"$log" 2>&1 </dev/null; then
    tail -20 "$log" >&2
    die "apt-get failed"
  fi
  rm -f "$log"
}

# python_tools FOLDER PACKAGE...: keeps a virtual environment with exactly these packages in FOLDER.
python_tools() {
  local home=$1
  shift
  [ "$(cat "$home/stamp" 2>/dev/null)" != "$*" ] || return 0
  need python
  rm -rf "$home"
  mkdir -p "$home"
  say "installing $*"
  { python3 -m venv "$home" && "$home/bin/python" -m pip install --disable-pip-version-check "$@"; } \
    >"$home.log" 2>&1 </dev/null || { tail -20 "$home.log" >&2; die "the installation failed"; }
  echo "$*" >"$home/stamp"
}

# build_preset PRESET [-DOPTION=VALUE...] [-- TARGET...]: configures if necessary, then builds.
build_preset() {
  local preset=$1 options=() targets=(all)
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      --) shift; targets=("$@"); break ;;
      *) options+=("$1"); shift ;;
    esac
  done
  if [ ! -f "build/$preset/build.ninja" ] || [ ${#options[@]} -gt 0 ]; then
    mkdir -p build
    cmake --preset "$preset" "${options[@]}" >"build/$preset.configure.log" 2>&1 </dev/null ||
      { tail -40 "build/$preset.configure.log" >&2; die "cmake --preset $preset failed"; }
  fi
  # In a terminal, ninja updates its progress on one line; elsewhere it would print a line for each file.
  if [ -t 1 ]; then
    ninja -C "build/$preset" "${targets[@]}"
  else
    ninja -C "build/$preset" "${targets[@]}" >"build/$preset.build.log" 2>&1 </dev/null ||
      { grep -vE '^\[[0-9]+/[0-9]+\]|^ninja: Entering' "build/$preset.build.log" | tail -60 >&2
        die "the build of preset $preset failed; all of it is in build/$preset.build.log"; }
  fi
}
