# shellcheck shell=bash
# The steps that are the same for Docker and Podman. The part sets $engine.
: "${engine:?}"
for_engine="s/^docker /$engine /"

cli() { as_me "$engine $(printf '%q ' "$@")"; }
variable() { as_me "echo \$$1"; }
health_of() { cli inspect --format '{{.State.Health.Status}}' "$1"; }
is_healthy() { [ "$(health_of eos)" = healthy ]; }

container_logs() {
  as_me "$engine ps --all
    for name in \$($engine ps --all --format '{{.Names}}'); do
      $engine inspect --format '{{.Name}} {{json .State}}' \$name
      $engine logs \$name
    done"
}

# console PORT ROUTE [JSON]: calls the console's API as its page does, with the cookies in the file `jar`.
console() {
  curl -sS --fail-with-body --cacert ca.pem -b jar -c jar ${3:+--json "$3"} "https://host1:$1/console/api/$2"
}

# on_laptop FUNCTION ARGUMENT...
on_laptop() { laptop bash -ec "$(declare -f console s3 log_in); \"\$@\"" - "$@"; }

# accept_invitation PORT LOG
accept_invitation() {
  [[ $2 =~ https://host1:$1/console/#invitation=([^\&[:space:]]+) ]] || fail "no invitation for port $1 in '$2'"
  console "$1" session/login "{\"invitation\": \"${BASH_REMATCH[1]}\", \"password\": \"a long password\"}"
}

# log_in PORT
log_in() {
  rm -f jar
  console "$1" session/login '{"user": "admin", "password": "a long password"}'
  console "$1" users | grep -q admin
}

run_readme_line() {
  follow docs/guides/containers.md 'Start a node' '/^secret=/!d'
  follow README.md 'Store a file and read it back' "/^docker run/!d; $for_engine"
  soon is_healthy
}

# Healthy means that the key and the bucket exist, so nothing here waits.
store_by_s3() {
  local key
  key=admin:$(variable secret)
  head -c 300000 /dev/urandom >original
  follow docs/guides/containers.md 'Log in' "/ca.pem/!d; $for_engine"
  s3 "$key" --cacert ca.pem -T original https://localhost:8445/first/from-host
  on_laptop s3 "$key" --cacert ca.pem -T original https://host1:8445/first/from-laptop
  on_laptop s3 "$key" --cacert ca.pem https://host1:8445/first/from-host | cmp - original
  fails 403 laptop curl -fsS --cacert ca.pem https://host1:8445/first/from-host
}

log_in_to_console() {
  follow docs/guides/containers.md 'Log in' "$for_engine" | tee printed
  accept_invitation 8443 "$(<printed)"
  log_in 8443
  on_laptop log_in 8443
}

replace_container() {
  follow docs/guides/containers.md 'Replace the container' "$for_engine; /^$engine rm/i $engine wait eos | grep -x 0"
  follow docs/guides/containers.md 'Use other port numbers' "$for_engine"
  soon is_healthy
}

use_other_ports() {
  local link
  on_laptop s3 "admin:$(variable secret)" --cacert ca.pem https://host1:9000/first/from-laptop | cmp - original
  on_laptop log_in 9443
  link=$(cli exec eos eos -r admin admin share add /eos/dev/s3/first --link | grep ^http)
  has https://host1:9443/ "$link"
  laptop curl -fsSL --cacert ca.pem "$link/from-host" | cmp - original
  cli rm --force --volumes eos
}

# Compose builds no image that exists under the name that it would give it.
compose_up() {
  for node in node{1,2,3}; do cli tag eos "docker.io/library/eos-$node"; done
  follow docs/guides/containers.md 'Three nodes with compose' "$for_engine; s, deploy/, /checkout/deploy/," |
    tee printed
  for node in node{1,2,3}; do is healthy "$(health_of "eos-$node-1")"; done
}

use_three_nodes() {
  local key
  key=admin:$(variable EOS_S3_SECRET_KEY)
  curl -fsS -o ca.pem http://localhost:8000/ca.pem
  head -c 300000 /dev/urandom >original
  on_laptop s3 "$key" --cacert ca.pem -T original https://host1:8445/first/file
  s3 "$key" --cacert ca.pem https://localhost:8445/first/file | cmp - original
  accept_invitation 8443 "$(<printed)"
  on_laptop log_in 8443
  has ' nrep=2 ' "$(cli exec eos-node3-1 eos fileinfo /eos/dev/s3/first/file -m)"
  for node in node{1,2,3}; do is 0 "$(cli inspect --format '{{.RestartCount}}' "eos-$node-1")"; done
}
