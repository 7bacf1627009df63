# shellcheck shell=bash
# PostgreSQL on a mount while each machine loses power in turn, for a script of site.sh after deaths.sh.
unset EOS_TIMEOUT "${!PG@}"
home=/eos/dev/home/una folder=/mnt/home/una
programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1)
export PGDATA=$folder/data PGHOST=$folder PGDATABASE=postgres PGUSER=bench

pg() { as una "$programs/$1" "${@:2}"; }
sql() { pg psql -XAtc "$1"; }
mount_home() { as una eos mount m --path "$home" --spool "$folder"; }
start_database() { pg pg_ctl start --timeout=120 --log="$folder/log" --options="-h '' -k $PGHOST"; }

# The tables, their indexes and the write-ahead log are on the mount.
create_database() {
  enroll una
  as una mkdir m
  mount_home
  as una mkdir -m 700 m/tables m/wal
  pg initdb --username=bench --auth=trust --no-sync --no-locale --data-checksums --waldir="$folder/m/wal"
  start_database
  sql "CREATE TABLESPACE bench LOCATION '$folder/m/tables'"
  pg pgbench --initialize --quiet --tablespace=bench --index-tablespace=bench
}

# Runs batches of ten transactions until the file "stop" exists. Any error ends the loop.
run_clients() {
  while [ ! -e stop ]; do
    pg pgbench --no-vacuum --client=2 --transactions=5 >bench.log 2>&1
    grep -q 'processed: 10/10' bench.log
    echo >>batches
  done
}

has_batches() {
  kill -0 "$clients" || exit 1
  [ "$(wc -l <batches)" -ge "$1" ]
}

# Transactions and a checkpoint must finish within a time that a wait for two minutes would exceed.
keeps_working() {
  local end=$((SECONDS + 90)) goal=$(($(wc -l <batches) + 2))
  until has_batches "$goal"; do
    [ "$SECONDS" -lt "$end" ] || { echo "the transactions hang" >&2 && exit 1; }
    backoff
  done
  as una timeout 90 "$programs/psql" -XAtc CHECKPOINT
}

is_whole() {
  [ "$(admin fs ls -m | grep -c 'stat.boot=booted.*stat.active=online')" = 3 ] &&
    [ "$(admin qdb ls | grep -cP '(voter|leader) +up-to-date')" = 3 ] &&
    admin health files
}

lose_each_machine() {
  local host began
  for host in host1 host2 host3; do
    keeps_working
    began=$SECONDS
    machine power-off "$host"
    keeps_working
    echo "PostgreSQL has gone on $((SECONDS - began)) s after $host lost power" >&3
    machine power-on "$host"
    soon is_whole
  done
  keeps_working
}

# Recovers from a crash on a new mount, so that no cache can supply what the disks lack.
check_rows() {
  local total
  pg pg_ctl stop -m immediate
  as una eos umount m
  mount_home
  start_database

  is $((10 * $(wc -l <batches))) "$(sql 'SELECT count(*) FROM pgbench_history')"
  total=$(sql 'SELECT sum(delta) FROM pgbench_history')
  is "100000|$total" "$(sql 'SELECT count(*), sum(abalance) FROM pgbench_accounts')"
  is "$total" "$(sql 'SELECT sum(tbalance) FROM pgbench_tellers')"
  is "$total" "$(sql 'SELECT sum(bbalance) FROM pgbench_branches')"
  pg pg_ctl stop
  lacks 'ERROR\|PANIC' cat "$folder/log"
}

trap 'tail -n 20 "$folder/log" bench.log >&2 || true' EXIT
create_database
touch batches
run_clients &
clients=$!
lose_each_machine
touch stop
wait "$clients"
check_rows
