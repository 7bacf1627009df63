# shellcheck shell=bash
# Checks and polling for the scripts of tests. Source this file.

# silent COMMAND...: ends the script unless the command succeeds and prints nothing to standard output.
silent() {
  local output status=0
  output=$("$@") || status=$?
  if [ "$status" -ne 0 ] || [ -n "$output" ]; then
    echo "line ${BASH_LINENO[0]}: '$*' must succeed silently, but exited with $status and printed '$output'" >&2
    exit 1
  fi
}

# lacks PATTERN COMMAND...: succeeds if the command succeeds and no line of its output matches the pattern.
lacks() {
  local output status=0
  output=$("${@:2}") || return
  grep -- "$1" <<<"$output" >&2 || status=$?
  [ "$status" -eq 1 ]
}

# uncache: waits until mounts have dropped the names and attributes that they cache for a second.
uncache() { sleep 1.1; }

# backoff [MIN_MS]: sleeps between two polls, for an eighth of the earlier pauses but at most 1 s.
# It adds the pause to the variable waited_ms, which the caller sets to 0 before its loop.
backoff() {
  local ms=$((${waited_ms:=0} / 8)) min=${1:-100}
  ms=$((ms < min ? min : ms > 1000 ? 1000 : ms))
  waited_ms=$((waited_ms + ms))
  sleep "${ms}e-3"
}
