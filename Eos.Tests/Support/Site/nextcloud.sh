# shellcheck shell=bash
# Laptops with Nextcloud's client, for a script of site.sh. A laptop's folder is /mnt/laptops/USER-NUMBER.
export DAV=https://host1:8444 S3=https://host1:8445
mkdir -p /mnt/laptops && cd /mnt/laptops && : >excluded

# try_sync LAPTOP [OPTION...]: syncs once, and writes the client's log to LAPTOP.log. Each has its own password.
try_sync() {
  local user=${1%-*} password=/mnt/home/${1%-*}/webdav.txt
  [[ $1 = *-1 ]] || password=$1.password
  [ -s "$password" ] || as "$user" eos password new "$1" >"$password"
  mkdir -p "$1" "$1.home"
  HOME=$PWD/$1.home OWNCLOUD_BLACKLIST_TIME_MIN=1 OWNCLOUD_BLACKLIST_TIME_MAX=1 QT_FORCE_STDERR_LOGGING=1 \
    ${LIMIT:+timeout -s KILL "$LIMIT"} "$NEXTCLOUDCMD" --non-interactive --trust --exclude excluded -u "$user" \
    -p "$(cat "$password")" "${@:2}" "$1" "${SERVER:-$DAV}" >"$1.log" 2>&1
}
synced() { for laptop; do try_sync "$laptop" || { grep -iE 'warning|error' "$laptop.log" | tail -20 >&2; return 1; }; done; }

# requests LAPTOP: prints the requests of the last sync.
requests() { grep 'has X-Request-ID' "$1.log"; }

# gets LAPTOP PATH TEXT: syncs, and checks a file. For `soon`, as a change needs a second for each directory above it.
gets() { try_sync "$1" && [ "$(cat "$1/$2")" = "$3" ]; }
loses() { try_sync "$1" && [ ! -e "$1/$2" ]; }
tree_of() { find "$1" -mindepth 1 -printf '%P\n' | LC_ALL=C sort | xargs; }
holds() { try_sync "$1" "${@:4}" && (is "$3" "$(tree_of "$1/$2")"); }
is_idle() { synced "$1" && [ "$(requests "$1" | grep -c PROPFIND)" = 1 ]; }

# save PATH TEXT [TIME]: writes a file with a time that differs from that of earlier saves.
save() { mkdir -p "${1%/*}"; echo "$2" >"$1"; touch -d "@${3:-$((1700000000 + ++saves))}" "$1"; }
saves=0

# property USER PATH NAME: prints a property of an entry, with the request that a client polls with.
property() {
  local body="<propfind xmlns='DAV:' xmlns:oc='http://owncloud.org/ns'><prop><$3/></prop></propfind>"
  dav "$1" "/remote.php/dav/files/$1/$2" -X PROPFIND -H 'Depth: 0' -d "$body" | grep -oP "${3#*:}[^>]*>(<checksum>)?\K[^<]+" | head -1
}

# field USER PATH KEY: prints a value from `eos fileinfo`.
field() { admin fileinfo -m "/eos/dev/home/$1/$2" | grep -oP " $3=\K\S+" | head -1; }
binned() { as "$1" eos recycle ls -m | sed -n 's,.*restore-path=\S*/\(\S*\).*,\1,p' | sort | xargs; }

# back_up: prints the path of a new backup of the metadata. restore BACKUP CLUSTER USER: returns when USER is served.
back_up() { admin backup --folder /var/lib/eos/saved | grep -oP 'success: \K\S+'; }
restore() {
  on host1 systemctl stop eos; on host1 rm -r /var/lib/eos/qdb
  on host1 sudo -u eos eos restore "$1" --data /var/lib/eos --cluster "$2"
  on host1 systemctl start eos; soon property "$3" '' getetag
}

# start_proxy: makes the laptops of this script sync through nginx. See rejecting-proxy.conf.
start_proxy() {
  nginx -c /mnt/repository/Eos.Tests/Support/Site/rejecting-proxy.conf &
  trap 'kill "$(cat /mnt/laptops/proxy.pid)"' EXIT
  SERVER=http://127.0.0.1:8099; soon curl -sf $SERVER/status.php
}
