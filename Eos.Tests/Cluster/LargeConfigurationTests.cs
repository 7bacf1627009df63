using System.Collections.Immutable;
using Eos.Journal;
using Eos.Master;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests reading the configuration of 50,000 simulated disks from a node outside the Raft group.</summary>
public sealed class LargeConfigurationTests
{
    private const int Disks = 50_000;
    private const string Prefix = "instance/v/fs:";
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_large_configuration_is_read_completely_as_a_consistent_snapshot()
    {
        await using var nodes = await KvNodes.Start(members: 1, others: 1);
        var (writer, reader) = (nodes[0].Client, nodes[1].Client);
        var rows = Enumerable.Range(1, Disks).ToImmutableSortedDictionary(KeyOf, TextOf, StringComparer.Ordinal);
        foreach (var some in rows.Chunk(2_000))
            await SetAsync(some);

        var picture = await new ClusterLook(reader).TakeAsync(Soon);
        Assert.Equal(rows.ToList(), picture?.Values.ToList());

        // The first and the last disk change together, after the first page. Without a format, the read restarts.
        var pages = 0;
        var answer = new TaskCompletionSource<IAnswer>();
        new PagedConfigurationReader(
            new(Prefix, null),
            (page, take) => _ = AskAsync(page, take),
            answer.SetResult
        ).Begin();
        var read = Assert.IsType<ConfigurationRead>(await answer.Task.WaitAsync(Soon));
        Assert.Equal(("new", "new", Disks), (read.Values![KeyOf(1)], read.Values[KeyOf(9_999)], read.Values.Count));
        Assert.Equal(picture!.Version + 1, read.Version);
        Assert.InRange(pages, 10, 20);

        async Task AskAsync(ReadConfiguration page, Action<IAnswer> take)
        {
            if (pages++ == 1)
                await SetAsync([new(KeyOf(1), "new"), new(KeyOf(9_999), "new")]);
            take(await reader.LookAsync(page, Soon));
        }

        async Task SetAsync(KeyValuePair<string, string>[] some)
        {
            var changes = some.ToImmutableSortedDictionary(
                row => row.Key,
                string? (row) => row.Value,
                StringComparer.Ordinal
            );
            Assert.IsType<ConfigurationSet>(await writer.DoAsync(new SetConfiguration(null, changes, null), Soon));
        }
    }

    [Fact]
    public void Reading_a_constantly_changing_configuration_without_deltas_ends_with_Unknown()
    {
        var (version, answer) = (0ul, default(IAnswer));
        var rows = ImmutableSortedDictionary<string, string>.Empty.Add("a", "b");
        new PagedConfigurationReader(
            new("", null),
            (page, take) => take(new ConfigurationRead(++version, rows) { Last = page.After == "" ? "a" : "" }),
            last => answer = last
        ).Begin();

        Assert.IsType<KvClient.Unknown>(answer);
    }

    private static string KeyOf(int fs) => $"{Prefix}{fs}";

    private static string TextOf(int fs) =>
        $"configstatus=rw graceperiod=86400 headroom=25G host=disks{fs / 50}.example.org:8001 path=/data{fs % 50} "
        + $"schedgroup=default.{fs % 2_000} uuid={new Guid(fs, 0, 0, new byte[8])}";
}
