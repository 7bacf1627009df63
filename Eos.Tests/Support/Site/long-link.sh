#!/usr/bin/env bash
# long-link.sh FOLDER PROGRAM REPOSITORY, in new network, mount and process namespaces: two sites with a link between
# them whose delay can be set. Runs each script that standard input names, and answers with "done STATUS".
set -eu
cd "$1"
chmod 755 .
export SUPPORT=$3/Eos.Tests/Support/Site PATH=$1/bin:$PATH:/usr/sbin HOME=$1 EOS_QUIET=1 EOS_TIMEOUT=120 LC_ALL=C
dotnet=$(readlink -f "$(command -v dotnet)")
unset EOS_DATA EOS_MGM_URL EOS_KEYTAB EOS_SOCKET EOS_ANY_PORTS {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
# shellcheck source=/dev/null
source "$SUPPORT/../checks.sh"
mount --make-rprivate /
umount --all --lazy -c -t fuse.eos || true # Copies of other tests' mounts would keep their workers running.
mount -t tmpfs run /run
mkdir bin
printf '#!/bin/bash\nexec %q %q "$@"\n' "$dotnet" "$2/eos.dll" >bin/eos
chmod 755 bin/eos

# Addresses from 10.8.0.10 on are far. No machine has the first one of the name eos.
printf '%s\n' '127.0.0.1 localhost' 10.8.0.{'1 host1 site-a','2 host2','3 host4','10 host3 site-b'} \
  10.8.0.{99,1,2}' eos' >hosts
echo 'multi on' >host.conf
cp -a /etc etc && cp --remove-destination hosts host.conf etc && mount --bind etc /etc
mkfifo link
python3 "$SUPPORT/long-link.py" <>link &
ip netns add far
until ip link set far netns far 2>/dev/null; do backoff; done
for number in 1 2 3 9; do ip addr add 10.8.0.$number/24 dev near; done
ip -n far addr add 10.8.0.10/24 dev far
ip link set near up mtu 9000
ip -n far link set far up mtu 9000
ip link set lo up
ip -n far link set lo up

link() { echo "$1" >"$HOME/link"; }
is() { [ "$1" = "$2" ] || { echo "line ${BASH_LINENO[0]}: '$2' is not '$1'" >&2 && exit 1; }; }
fails() { ! said=$("${@:2}" 2>&1) && [[ $said = *"$1"* ]] || is "error $1" "$said"; }
soon() {
  local end=$((SECONDS + 120)) waited_ms=0
  until "$@"; do
    [ $SECONDS -lt $end ] || { echo "never: $*" >&2 && exit 1; }
    backoff 300
  done
}
sudo() { "$@"; }
# on HOST COMMAND...
on() {
  local enter=()
  [[ $1 != @(host3|site-b) ]] || enter=(nsenter --net=/run/netns/far)
  EOS_SOCKET=$HOME/$1.socket "${enter[@]}" "${@:2}"
}
has() { { "${@:2}" 2>&1 || true; } | grep -P -- "$1" >/dev/null; }
# start HOST OPTION...: later starts need no options.
start() {
  local host=$1 address
  address=$(getent hosts "$host" | cut -d' ' -f1)
  mkdir -p "$host.disk"
  [ $# = 1 ] || printf '%s\n' "${@:2}" >"$host.options"
  mapfile -t options <"$host.options"
  on "$host" sh -c 'echo $$ >"$0.pid"; exec "$@"' "$host" eos server --data "$HOME/$host" --disk "$HOME/$host.disk" \
    --host "$host" --set eos.node.bind="$address" --set eos.socket.path="$HOME/$host.socket" "${options[@]}" \
    >>"$host.log" 2>&1 </dev/null &
  soon on "$host" curl -sf -m 5 -o /dev/null "http://$address:8000/health"
}
crash() {
  kill -9 "$(cat "$1.pid")"
  soon sh -c '! grep -qs "^State:.[^Z]" /proc/$0/status' "$(cat "$1.pid")"
}

echo ready
while read -r script; do
  set +e
  (
    set -eEo pipefail
    trap 'echo "failed: $BASH_COMMAND" >&2' ERR
    # shellcheck source=/dev/null
    source "./$script"
  ) >"$script.out" 2>"$script.err" </dev/null
  echo "done $?"
done
