# shellcheck shell=bash
# The steps of ./eos chaos --soak, for a script of site.sh. Round N writes folders named N and deletes those of N - 3.
home=/eos/dev/home/una team=/eos/dev/teams/lab

# With the default limits, these would grow for hours or days.
configure() {
  tee -a host{1,2,3}/eos.conf <<END
eos.feed.keep = 2m
eos.gateway.path-cache-size = 200
eos.namespace.snapshot-every = 50
eos.raft.keep-entries = 2000
eos.raft.tail-size = 4 MiB
eos.qdb.state.cache-size = 8 MiB
eos.qdb.state.checkpoint-after = 4 MiB
END
}

prepare() {
  enroll una
  enroll vic
  admin team add lab una vic
  admin recycle config --lifetime 60s --collect-interval 10s --remove-interval 10s
  # An hourly snapshot would add a step to the disk use.
  admin snapshot schedule /eos/dev off
  # The oldest snapshot keeps a row for each name that is created after it.
  local name
  for name in $(admin snapshot ls -m | grep -oP ' name=\K\S+'); do admin snapshot rm /eos/dev "$name"; done
  as vic sh -ec 'mkdir m; eos mount m --path /eos/dev/home/vic'
  soon dav vic "$team/" -X PROPFIND -H 'Depth: 0'
  bucket '' -X PUT
  mkdir authorities
  cp ca.pem authorities
  openssl rehash authorities
}

# bucket PATH OPTION...
bucket() {
  web --fail-early --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD -H content-type:text/plain \
    -u "$(sed -n 's/.*AWS_ACCESS_KEY_ID=//p' home/una/s3.env):$(sed -n 's/.*AWS_SECRET_ACCESS_KEY=//p' home/una/s3.env)" \
    "${@:2}" "https://host2:8445/soak$1"
}

# matches ROUND: compares standard input with all files of a round.
matches() { cmp - <(cat "files/$1"/{1..30}); }

# Each of these takes the new round and the old one, which is negative at first.
by_command() {
  as una eos cp -r "/mnt/files/$1/" "$home/$1/"
  local url
  url="roots://host1:1094/$home/$1/job?authz=$(as una eos token --path "$home/" --tree --permission rwx --expires 1h)"
  X509_CERT_DIR=/mnt/authorities as una xrdcp -N "/mnt/files/$1/30" "$url"
  X509_CERT_DIR=/mnt/authorities as una xrdcp -N "$url" - | cmp - "files/$1/30"
  [ "$2" -ge 0 ] || return 0
  as una eos cat "$home/$2/30" | cmp - "files/$2/30"
  as una eos rm -r "$home/$2"
  dav una "$home/.snap/round$2/$2/[1-30]" | matches "$2"
}

by_mount() {
  as vic cp -r "/mnt/files/$1" m/new
  as vic mv m/new "m/$1"
  as vic dd "if=/mnt/files/$1/20" of=m/database conv=notrunc,fsync status=none
  as vic cmp m/database "/mnt/files/$1/20"
  [ "$2" -ge 0 ] || return 0
  as vic cat "m/$2"/{1..30} | matches "$2"
  echo more | as vic tee -a "m/$2/30"
  as vic rm -r "m/$2"
}

by_s3() {
  bucket "/$1/" -T "files/$1/[1-30]"
  bucket /latest -T "files/$1/20"
  [ "$2" -ge 0 ] || return 0
  bucket "/$2/[1-30]" | matches "$2"
  bucket "/$2/[1-30]" -X DELETE
  lacks "<Key>$2/" bucket ''
}

by_webdav() {
  dav vic "$team/$1" -X MKCOL
  dav vic "$team/$1/" --fail-early -T "files/$1/[1-30]"
  [ "$2" -ge 0 ] || return 0
  dav una "$team/$2/[1-30]" | matches "$2"
  dav vic "$team/$2" -X DELETE
}

# work ROUND
work() {
  local number client pid pids=() old=$(($1 - 3))
  mkdir -p "files/$1"
  for number in {1..29}; do head -c $((number ** 3 * 10)) /dev/urandom >"files/$1/$number"; done
  head -c 3M /dev/urandom >"files/$1/30"

  for client in by_command by_mount by_s3 by_webdav; do
    "$client" "$1" "$old" &
    pids+=("$!")
  done
  for pid in "${pids[@]}"; do wait "$pid"; done

  admin snapshot create /eos/dev "round$1"
  [ "$old" -ge 0 ] || return 0
  admin snapshot rm /eos/dev "round$old"
  rm -r "files/$old"
}

# du fails if a file vanishes while it counts.
kibibytes() { { du -sk "$1" || test -e "$1"; } | cut -f1; }

# Prints a line for each node, in the order of Soak.Figures.
measure() {
  local host process descriptors
  for host in host{1,2,3}; do
    process=/proc/$(<"$host/node")
    descriptors=("$process"/fd/*)
    {
      grep -oP '^RssAnon:\s*\K\d+' "$process/status"
      echo ${#descriptors[@]}
      grep -oP '^Threads:\s*\K\d+' "$process/status"
      kibibytes "$host/lib/eos/qdb/main/state.db"
      kibibytes "$host/lib/eos"
      kibibytes "$host/srv/eos"
    } | paste -sd ' '
  done
}
