#!/bin/bash
# mount-shutdown.sh SOCKET PATH: plays a shutdown, in mount and pid namespaces of its own. Files stand in for the
# answers of systemctl.
set -eux
socket=$1 path=$2 stop_mounts=$REPOSITORY/deploy/unmount-at-shutdown
umount --all --lazy -c -t fuse.eos
mount -t tmpfs run /run
mkdir -p /run/systemd/system bin 'my mount'
printf '%s\n' '#!/bin/sh' "rm $PWD/hangup 2>/dev/null && kill -HUP \$\$" \
  "echo \$1 >>$PWD/asked; cat $PWD/\$1" >bin/systemctl
chmod +x bin/systemctl
PATH=$PWD/bin:$PATH

# await_polls COMMAND COUNT: waits until systemctl has been given that command so often.
await_polls() { until [ "$(grep -c "$1" asked)" -ge "$2" ]; do sleep 0.1; done; }

eos mount 'my mount' --socket "$socket" --path "$path"
echo running >is-system-running
"$stop_mounts"
mountpoint -q 'my mount'

# A program that has no file open yet can still write while its unit stops.
echo stopping >is-system-running
printf '%s\n' '1 eos-shutdown.service stop running' '2 eos.service stop waiting' '3 app.service stop running' >list-jobs
"$stop_mounts" &
await_polls list-jobs 4
echo late >'my mount/late'
sed -i /app.service/d list-jobs
wait $!
[ -z "$(ls 'my mount')" ]
if grep -qsz '^EOS_MOUNT_WORKER=' /proc/[0-9]*/environ; then exit 1; fi
if grep -qsz '^EOS_MOUNT_IN_BACKGROUND=' /proc/[0-9]*/environ; then exit 1; fi

# A mount in a user's session gets SIGTERM together with its programs, and serves them until they close their files.
eos mount 'my mount' --socket "$socket" --path "$path" --foreground &
until mountpoint -q 'my mount'; do sleep 0.1; done
exec 3>'my mount/open'
: >asked
: >hangup # systemd sends SIGHUP next, which also ends the mount's first query.
kill $!
sleep 5 # The mount waits 3 s in any case.
mountpoint -q 'my mount'
echo last >&3
exec 3>&-
wait $!
[ -z "$(ls 'my mount')" ]
