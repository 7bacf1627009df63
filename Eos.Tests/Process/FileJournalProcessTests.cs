using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests killing a process while its actors write to a node-local journal.</summary>
public sealed class FileJournalProcessTests : IDisposable
{
    private const int Actors = 8;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Kill_9_loses_no_acknowledged_event()
    {
        var file = _folder.Of("journal.db");
        var told = new Dictionary<string, long>();
        for (var life = 0; life < 3; life++)
        {
            await using var writer = Start(file);
            for (var i = 0; i < 300; i++)
                await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
            await writer.Kill();
            Assert.DoesNotContain(writer.OutputLines, l => l.StartsWith("FAIL", StringComparison.Ordinal));
            foreach (var (actor, last) in LastAcknowledged(writer))
                told[actor] = last;
        }

        Assert.Equal(Actors, told.Count);
        AssertStored(file, told);
    }

    /// <summary>As for filesystems, an actor whose write fails stops and recovers from its stored events.</summary>
    [ThinDiskFact]
    public async Task On_a_full_disk_writes_fail_and_acknowledged_events_are_kept()
    {
        using var disk = new ThinDisk(40);
        var file = Path.Combine(disk.Path, "journal.db");
        await using (var writer = Start(file))
        {
            await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
            disk.FillBackingStore();
            await writer.WaitForLine(l => l.StartsWith("FAIL ", StringComparison.Ordinal), Timeout, "the disk refuses");
            await writer.Kill();
            AssertStored(file, LastAcknowledged(writer));
        }
        disk.FreeBackingStore();
        await using var next = Start(file);
        await next.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "it stores again");
    }

    [CompilerFact]
    public async Task No_event_is_acknowledged_when_fsync_fails()
    {
        using var faults = await SyncFaults.CreateAsync();
        var file = _folder.Of("journal.db");
        await using var writer = NodeProcess.StartSelf(
            "writer",
            faults.Environment,
            ["journal-writer", file, "actor", Actors.ToString()]
        );
        await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
        faults.Fail(Errno.InputOutput, "/journal.db");
        for (var i = 0; i < Actors; i++)
            await writer.WaitForLine(l => l.StartsWith("FAIL ", StringComparison.Ordinal), Timeout, "each actor stops");
        await writer.Kill();
        AssertStored(file, LastAcknowledged(writer));
    }

    private static NodeProcess Start(string file) =>
        NodeProcess.StartSelf("writer", "journal-writer", file, "actor", Actors.ToString());

    /// <summary>Returns the sequence number of each actor's last acknowledged event.</summary>
    private static Dictionary<string, long> LastAcknowledged(NodeProcess writer) =>
        writer
            .OutputLines.Where(l => l.StartsWith("ACK ", StringComparison.Ordinal))
            .Select(l => l.Split(' '))
            .GroupBy(args => args[1], args => long.Parse(args[2]))
            .ToDictionary(actor => actor.Key, actor => actor.Max());

    private static void AssertStored(string file, Dictionary<string, long> told)
    {
        using var stored = SqliteFile.Open(file, create: false, Timeout);
        foreach (var (actor, last) in told)
        {
            var highest = stored.Number(
                $"SELECT MAX(sequence_number) FROM journal WHERE persistence_id = '{actor}' AND deleted = 0"
            );
            Assert.True(highest >= last, $"{actor} was told of {last}, and has {highest}");
            Assert.Equal(highest, stored.Number($"SELECT COUNT(*) FROM journal WHERE persistence_id = '{actor}'"));
        }
    }
}
