using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests reads of pieces of files.</summary>
[Collection(nameof(MountCollection))]
public sealed class MountReadTests(MountedInstance eos, Xunit.Abstractions.ITestOutputHelper output)
{
    private const string Reads = "/usr/bin/python3 $REPOSITORY/Eos.Tests/Support/read-costs.py";

    [FuseFact("curl", "gcc", "xrootd")]
    public async Task A_small_read_costs_its_checksum_blocks_by_every_protocol_layout_size_and_location() =>
        output.WriteLine(
            await eos.RunForOutputAsync(
                $"""
                export EOS_DATA=$L/data EOS_ANY_PORTS=1; trap 'fusermount3 -uz mounted; eos down' EXIT
                gcc -shared -fPIC -o count.so $REPOSITORY/Eos.Tests/Support/count-reads.c
                export READ_COUNTER=$L/counter; truncate -s 8 $READ_COUNTER
                LD_PRELOAD=$L/count.so eos up --nodes 3 --fs 2
                TOKEN=$(eos token --path /eos/dev/ --tree --owner root --group root --expires 1d)
                eos mkdir -p /eos/dev/s3/costs; eos chmod 755 /eos/dev/s3/costs
                mkdir mounted; eos mount mounted --path /eos/dev/s3/costs
                {Reads} footers; {Reads} table
                """
            )
        );

    [FuseFact("xrootd")]
    public Task Readers_of_one_file_open_read_and_close_it_concurrently() =>
        eos.RunAsync($"{Reads} concurrent_readers");

    [FuseFact("xrootd", "fincore")]
    public Task Own_writes_keep_the_page_cache_and_those_of_others_are_seen() => eos.RunAsync($"{Reads} own_writes");

    [FuseFact("xrootd")]
    public Task An_open_file_of_a_snapshot_keeps_its_data_when_the_live_file_changes() =>
        eos.RunAsync($"{Reads} snapshot_reader");
}
