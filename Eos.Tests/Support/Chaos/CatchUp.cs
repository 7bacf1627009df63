using System.Diagnostics;

namespace Eos.Tests.Support.Chaos;

/// <summary>Measures how fast a restarted member catches up over a 100 ms round trip, under write load.</summary>
internal static class CatchUp
{
    private const int RowsPerMiB = 1024;
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);
    private static readonly string Value = new('v', 1000);

    public static async Task<int> RunAsync(int mebibytes, Action<string> tell)
    {
        await using var group = new QdbProcesses(3, ["eos.raft.keep-entries=0", "eos.qdb.state.keep.interval=1s"]);
        await group.StartAsync();
        await group.LeadAsync(0);
        await group.SettleAsync();
        var (leader, away) = (group.Nodes[0], group.Nodes[2]);
        var left = await leader.NumberAsync("LOG-SIZE");
        await away.KillAsync();

        using var client = await RespClient.ConnectAsync(leader.Redis);
        for (var part = 0; part < mebibytes; part++)
            await WriteAsync(client, $"key{part}", RowsPerMiB);
        await Eventually.Is(() => leader.NumberAsync("LOG-START"), start => start > left + 100, "the log is trimmed");
        foreach (var other in new[] { 0, 1 })
        {
            group.Links[other, 2].Slow(TimeSpan.FromMilliseconds(50), TimeSpan.Zero);
            group.Links[2, other].Slow(TimeSpan.FromMilliseconds(50), TimeSpan.Zero);
        }

        away.Start();
        var clock = Stopwatch.StartNew();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var behind = true;
        for (var round = 0; behind && clock.Elapsed < Longest; round++)
        {
            var goal = await leader.NumberAsync("COMMIT-INDEX");
            await WriteAsync(client, $"load{round}", 100);
            await pace.WaitForNextTickAsync();
            behind = await away.NumberAsync("LAST-APPLIED") < goal;
        }
        var seconds = clock.Elapsed.TotalSeconds;
        var fault = behind ? $"the member is behind after {Longest}" : await group.DigestFaultAsync();
        tell(
            fault is null
                ? $"{mebibytes} MiB: caught up {seconds:0.0} s after its start, {mebibytes / seconds:0} MiB/s"
                : $"FAULT: {fault}"
        );
        return fault is null ? 0 : 1;
    }

    private static async Task WriteAsync(RespClient client, string prefix, int rows)
    {
        await client.SendAsync(
            Enumerable.Range(0, rows).SelectMany(i => RespClient.Command("SET", $"{prefix}-{i}", Value)).ToArray()
        );
        for (var i = 0; i < rows; i++)
            Assert.Equal("+OK", await client.ReadAsync());
    }
}
