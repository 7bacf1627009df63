using Eos.Tests.Support;
using Eos.Tests.Support.Deaths;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>
/// Lets one of three machines die beside clients that live on. The nodes have their default timers, so nothing else
/// may run. <c>./eos chaos --power-loss</c> measures the stalls.
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class MachineDeathTests(ITestOutputHelper output)
{
    /// <summary>With the setup, this stays below the time after which the test runner gives up.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(13);

    [MortalSiteFact]
    public Task Every_kind_of_writer_and_reader_goes_on_when_a_node_stops_running() =>
        DeathTable.RunAsync(["--deaths", "kill,frozen,power-loss,reboot"], Limit, output.WriteLine);

    [MortalSiteFact]
    public Task Every_kind_of_writer_and_reader_goes_on_when_a_machine_loses_its_packets() =>
        DeathTable.RunAsync(["--deaths", "drop-in,drop-out,silent"], Limit, output.WriteLine);

    [MortalSiteFact]
    public Task A_woken_node_does_not_commit_the_draft_of_a_lost_client_over_newer_data() =>
        MortalSite.RunAsync("X509_CERT_DIR=/mnt/authorities script abandoned_draft.py", Limit, output.WriteLine);

    [MortalSiteFact("pgbench")]
    public Task PostgreSQL_on_a_mount_loses_no_transaction_while_each_machine_loses_power() =>
        MortalSite.RunAsync(". repository/Eos.Tests/Support/Deaths/database.sh", Limit, output.WriteLine);
}
