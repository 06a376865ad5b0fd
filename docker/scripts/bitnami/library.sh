# The functions that the containers of Bitnami's chart call. Each library of that image is this file.
info() { echo "INFO  ==> $*" >&2; }
warn() { echo "WARN  ==> $*" >&2; }
debug() { ! is_boolean_yes "${BITNAMI_DEBUG:-}" || echo "DEBUG ==> $*" >&2; }
error() {
  echo "ERROR ==> $*" >&2
  return 1
}

is_boolean_yes() { [[ ${1:-} =~ ^(1|[Yy][Ee][Ss]|[Tt][Rr][Uu][Ee])$ ]]; }
is_empty_value() { [ -z "${1:-}" ]; }

# retry_while COMMAND [ATTEMPTS] [SECONDS]: repeats the command until it succeeds.
retry_while() {
  local attempt words
  read -r -a words <<<"$1"
  for ((attempt = 1; attempt <= ${2:-12}; attempt++)); do
    "${words[@]}" && return
    sleep "${3:-5}"
  done
  return 1
}

# replace_in_file FILE EXPRESSION TEXT: the text is inserted as it is, since it is often a password.
replace_in_file() {
  local text changed
  text=$(sed 's/[\\&]/\\&/g' <<<"$3")
  changed=$(sed -E $'s\001'"$2"$'\001'"$text"$'\001g' "$1") && printf '%s\n' "$changed" >"$1"
}

# kafka_common_conf_set FILE KEY VALUE
kafka_common_conf_set() {
  local others
  others=$(awk -v key="$2=" 'index($0, key) != 1' "$1") && printf '%s\n%s=%s\n' "$others" "$2" "$3" >"$1"
}

kafka_server_conf_set() { kafka_common_conf_set "${KAFKA_CONF_FILE:-/opt/kafka/config/server.properties}" "$@"; }
