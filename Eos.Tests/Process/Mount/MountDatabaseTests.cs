using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs PostgreSQL with its tables and its write-ahead log on a mount, in an instance of its own.</summary>
public sealed class MountDatabaseTests
{
    private const string CreateDatabase = """
        unset LD_PRELOAD "${!PG@}"
        export PGDATA=$L/local/data PGHOST=$L/local PGDATABASE=postgres PGUSER=bench
        uid=$(id -u postgres) programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1)
        pg() { as $uid "$programs/$1" "${@:2}"; }
        sql() { pg psql -XAtc "$1"; }
        start() { pg pg_ctl start --timeout=120 --log=$L/local/log --options="-h '' -k $PGHOST"; }
        trap 'touch stop; pg pg_ctl stop -m immediate || true; tail -n 20 local/log bench.log >&2 || true' EXIT

        mkdir m local; chown $uid local; eos mount m --path $E --allow-other
        as $uid mkdir -m 700 m/tables m/wal
        pg initdb --username=bench --auth=trust --no-sync --no-locale --data-checksums --waldir=$L/m/wal
        start
        sql "CREATE TABLESPACE bench LOCATION '$L/m/tables'"
        pg pgbench --initialize --quiet --tablespace=bench --index-tablespace=bench
        """;

    /// <summary>Runs batches of ten transactions until the file <c>stop</c> exists. Any error ends the loop.</summary>
    private const string StartClients = """
        touch batches
        while [ ! -e stop ]; do
          pg pgbench --no-vacuum --client=2 --transactions=5 > bench.log 2>&1
          grep -q 'processed: 10/10' bench.log
          echo >> batches
        done & clients=$!

        has_batches() { kill -0 $clients || exit 1; (($(wc -l < batches) >= $1)); }
        keeps_working() { soon has_batches $(($(wc -l < batches) + 2)); sql CHECKPOINT; }
        log_disks() {
          eos fileinfo "$E/wal/$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn())')" -m | grep -oP ' fsid=\K\d+'
        }
        first_log_disk() { log_disks | sed -n 1p; }
        log_has_left() { local disks; disks=$(log_disks) && [ "$(grep -cvx $1 <<< "$disks")" = 2 ]; }
        is_empty() { [[ $(eos fs ls -m $1) = *configstatus=empty* ]]; }
        keeps_working
        """;

    private const string InjectFaults = """
        sick=$(first_log_disk); echo "5 /fst/$sick/" > $SYNC_FAULTS
        keeps_working; test -s $SYNC_FAULTS.count; soon log_has_left $sick; rm $SYNC_FAULTS

        drained=$(first_log_disk); eos fs config $drained configstatus=drain
        soon is_empty $drained; keeps_working

        node=node$(($(first_log_disk) % 100)); kill -9 "$(eos status | grep -oP "^$node pid=\K\d+")"
        keeps_working; eos up; keeps_working
        """;

    /// <summary>Recovers from a crash on a new mount, so that no cache can supply what the disks lack.</summary>
    private const string CheckRows = """
        touch stop; wait $clients
        pg pg_ctl stop -m immediate; eos umount m; eos mount m --path $E --allow-other; start

        is $((10 * $(wc -l < batches))) "$(sql 'SELECT count(*) FROM pgbench_history')"
        total=$(sql 'SELECT sum(delta) FROM pgbench_history')
        is "100000|$total" "$(sql 'SELECT count(*), sum(abalance) FROM pgbench_accounts')"
        is $total "$(sql 'SELECT sum(tbalance) FROM pgbench_tellers')"
        is $total "$(sql 'SELECT sum(bbalance) FROM pgbench_branches')"
        pg pg_ctl stop; trap - EXIT; eos umount m
        """;

    [FuseFact("cc", "pgbench")]
    public async Task No_transaction_fails_or_is_lost_through_a_sick_disk_a_drain_and_a_killed_node()
    {
        using var faults = await SyncFaults.CreateAsync();
        var eos = new MountedInstance { DisksPerNode = 2, Variables = faults.Environment };
        await eos.InitializeAsync();
        try
        {
            await eos.RunAsync(string.Join('\n', CreateDatabase, StartClients, InjectFaults, CheckRows));
        }
        finally
        {
            await eos.DisposeAsync();
        }
    }
}
