#!/usr/bin/env bash
# site.sh FOLDER PROGRAM REPOSITORY, in new network, mount and process namespaces: a network of machines without a way out.
# Runs each script that standard input names, and answers with "done STATUS". This shell's own machine is the users' laptop.
# A time limit in seconds may follow the name. A script reports its progress on descriptor 3.
set -eu
mount --make-rprivate /
umount --all --lazy -c -t fuse.eos || true # Copies of other tests' mounts would keep their workers running.
mkdir "$1"/{bin,program,repository}
mount --bind "$2" "$1/program"
mount --bind "$3" "$1/repository"
mount --rbind "$1" /mnt
cd /mnt
chmod 755 .
dotnet=$(readlink -f "$(command -v dotnet)")
unset "${!EOS_@}" "${!XDG_@}" "${!AWS_@}" TMPDIR SSL_CERT_FILE {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export PATH=/mnt/bin:$PATH:/usr/sbin HOME=/mnt/root EOS_QUIET=1 EOS_TIMEOUT=120 LC_ALL=C

program() { printf '#!/bin/bash\n%s\n' "$2" >"bin/$1" && chmod 755 "bin/$1"; }
program eos "exec '$dotnet' /mnt/program/eos.dll \"\$@\""
program sudo '[ "$1" != -u ] || { shift 2; export EOS_DATA=/var/lib/eos; }; exec "$@"'
program on 'exec nsenter -t "$(cat "/mnt/$1/pid")" -n -m -u --wd=/mnt "${@:2}"'
program as 'mkdir -p "/mnt/home/$1" && cd "/mnt/home/$1" && chown 4242 . && HOME=$PWD exec setpriv --reuid 4242 --regid 4242 --clear-groups "${@:2}"'
program browse 'exec node /mnt/repository/Eos.Tests/Support/Site/browse.js "$@"'
program systemctl 'if [ "$1" = stop ] || [ "$1" = restart ]; then
  . /mnt/repository/Eos.Tests/Support/checks.sh
  node=$(cat "/mnt/$HOSTNAME/node"); kill "$node"
  while grep -qs "^State:.[^Z]" "/proc/$node/status"; do backoff; done
  [ "$1" = restart ] || exit 0
fi
mkdir -p /run/eos
$(sed -n "s,/usr/bin/,,; s,/etc/eos/,/mnt/$HOSTNAME/,; s/^ExecStart=//p" /mnt/repository/deploy/eos.service) >"/mnt/$HOSTNAME/log" 2>&1 </dev/null &
echo $! >"/mnt/$HOSTNAME/node"'

printf '%s\n' root:x:0:0::/mnt/root:/bin/sh eos:x:990:990::/var/lib/eos:/bin/false me:x:4242:4242::/mnt/home:/bin/sh \
  nobody:x:65534:65534::/:/bin/false >passwd
printf '%s\n' root:x:0: eos:x:990: me:x:4242: nogroup:x:65534: >group
printf '%s\n' '127.0.0.1 localhost' 10.9.0.{'1 host1','2 host2','3 host3','4 box','253 proxy'} >hosts
printf '%s: files\n' passwd group hosts >nsswitch.conf
# A copy of all /etc, because a mount on one file ends when a package replaces that file.
cp -a /etc etc && cp --remove-destination passwd group hosts nsswitch.conf etc && mount --bind etc /etc
mknod -m 666 fuse c 10 229 && mount --bind fuse /dev/fuse
mount -t tmpfs run /run
ip link set lo up
ip link add site up address 02:00:00:00:00:fe type bridge
ip addr add 10.9.0.254/24 dev site
ip addr add 10.9.0.253/24 dev site

# A machine starts with a network stack that knows no connection. Its MAC address stays the same.
program new-machine 'set -e; cd /mnt; name=$1 address=$(sed -n "s/ $1\$//p" hosts)
unshare -nmu sleep infinity >/dev/null 2>&1 &
echo $! >$name/pid
until [ "$(cat /proc/$!/comm)" = sleep ]; do :; done
ip link add $name up master site type veth peer eth0 address 02:00:00:00:00:0${address##*.} netns $!
on $name umount --all --lazy -c -t fuse.eos
on $name sh -ec "hostname $name; ip link set lo up; ip link set eth0 up; ip addr add $address/24 dev eth0; cd /mnt
  mount --bind $name/hosts /etc/hosts; mount --bind $name/lib /var/lib; mount --bind $name/srv /srv; mount -t tmpfs run /run"'

for name in host1 host2 host3 box; do
  mkdir -p $name/{lib,srv} root
  # as on Debian, a machine's own name has a loopback address
  sed "s/.* $name\$/127.0.1.1 $name/" hosts >$name/hosts
  new-machine $name
  cat repository/deploy/eos.conf - >$name/eos.conf <<CONF
eos.raft.presets.default { election-timeout-min = 3s, election-timeout-max = 4s }
eos.journal.session.duration = 8s
eos.formation.isolation = 40s
eos.master.lease = 30s
akka.cluster.failure-detector.acceptable-heartbeat-pause = 6s
eos.services { tick = 250ms, interval = 1s }
eos.fst.report-interval = 1s
eos.http.trusted-proxies = ["10.9.0.253"]
eos.oidc { issuer = "http://localhost:9400", client-id = eos, client-secret = secret }
CONF
done

cat >prelude <<'LINES'
set -eEuo pipefail; trap 'echo "line $LINENO has failed: $BASH_COMMAND" >&2' ERR
is() { [ "$1" = "$2" ] || { echo "line ${BASH_LINENO[0]}: '$2' is not '$1'" >&2; exit 1; }; }
has() { [[ $2 = *"$1"* ]] || { echo "line ${BASH_LINENO[0]}: '$2' lacks '$1'" >&2; exit 1; }; }
refused() { local said; ! said=$("${@:2}" 2>&1) && [[ $said = *"$1"* ]]; }
fails() { local said; ! said=$("${@:2}" 2>&1) && [[ $said = *"$1"* ]] || { echo "line ${BASH_LINENO[0]}: '$said' is no error '$1'" >&2; exit 1; }; }
. /mnt/repository/Eos.Tests/Support/checks.sh
soon() { local end=$((SECONDS + 150)) waited_ms=0; while [ $SECONDS -lt $end ]; do ! "$@" >/dev/null 2>&1 || return 0; backoff 250; done; "$@"; }
admin() { on host1 eos "$@"; }
web() { curl -sS --fail-with-body --cacert /mnt/ca.pem "$@"; }
s3() { (set -a; . "/mnt/home/$1/s3.env"; AWS_DEFAULT_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true aws --ca-bundle "${CA:-/mnt/ca.pem}" --endpoint-url "${S3:-https://host2:8445}" "${@:2}"); }
dav() { web -u "$1:$(cat "/mnt/home/$1/webdav.txt")" "${@:3}" "${DAV:-https://host3:8444}$2"; }
keys() { as "$1" sh -ec 'eos s3 key add >s3.env; eos password new laptop >webdav.txt'; }
enroll() { echo "$1's password" | as "$1" eos login "$(admin user add "$@")"; keys "$1"; }
LINES

echo ready
while read -r script limit; do
  status=0
  BASH_ENV='' timeout -s KILL "${limit:-540}" bash -c ". ./prelude; . ./$script" 3>&1 >"$script.out" 2>"$script.err" </dev/null || status=$?
  echo "done $status"
done
