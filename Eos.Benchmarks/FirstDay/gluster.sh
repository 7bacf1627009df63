#!/bin/sh
# gluster.sh ADDRESS: serves the GlusterFS volume "bench" from the current folder, and then creates the file "ready".
# It must run in network, mount and PID namespaces of its own, because GlusterFS has fixed ports and folders.
set -eu

# GlusterFS refuses bricks at a loopback address.
ip link set lo up
ip address add "$1/32" dev lo

mkdir state log
mount --bind state /var/lib/glusterd
mount --bind log /var/log/glusterfs
mount -t tmpfs tmpfs /run
mkdir /run/gluster

glusterd --no-daemon &
daemon=$!
until gluster --mode=script volume list; do
  kill -0 "$daemon"
  sleep 0.2
done

# Like Eos, the volume syncs two copies of the data, and has a third vote.
gluster --mode=script volume create bench replica 3 arbiter 1 "$1:$PWD/first" "$1:$PWD/second" "$1:$PWD/arbiter" force
gluster --mode=script volume start bench
touch ready
wait "$daemon"
