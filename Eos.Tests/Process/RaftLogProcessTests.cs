using Eos.Kernel;
using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests killing a process while it appends to a Raft log.</summary>
public sealed class RaftLogProcessTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Kill_9_loses_no_acknowledged_entry()
    {
        var acknowledged = 0ul;
        for (var life = 0; life < 3; life++)
        {
            await using var writer = NodeProcess.StartSelf("writer", "raft-log", _folder.Of("log.db"));
            for (var i = 0; i < 300; i++)
                await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
            await writer.Kill();
            acknowledged = Math.Max(
                acknowledged,
                writer
                    .OutputLines.Where(l => l.StartsWith("ACK ", StringComparison.Ordinal))
                    .Max(l => ulong.Parse(l[4..]))
            );
        }
        await AssertStoredAsync(_folder.Of("log.db"), acknowledged);
    }

    [CompilerFact]
    public async Task Entries_acknowledged_after_an_fsync_failure_also_survive()
    {
        using var faults = await SyncFaults.CreateAsync();
        await using (
            var writer = NodeProcess.StartSelf("writer", faults.Environment, ["raft-log", _folder.Of("log.db")])
        )
        {
            foreach (var why in new[] { Errno.InputOutput, Errno.NoSpace })
            {
                await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
                faults.Fail(why, "/log.db");
                await writer.WaitForLine(
                    l => l.StartsWith("DISK ", StringComparison.Ordinal),
                    Timeout,
                    "the disk refuses"
                );
                await faults.FailsAgainAsync();
                faults.Heal();
                await writer.WaitForLine(l => l == "DISK works", Timeout, "the disk works again");
            }
            for (var i = 0; i < 100; i++)
                await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
            faults.Fail(Errno.InputOutput, "/log.db");
            await faults.FailsAgainAsync();
            await writer.Kill();
            await AssertAcknowledgedStoredAsync(writer, _folder.Of("log.db"));
        }
    }

    [ThinDiskFact]
    public async Task Acknowledged_entries_survive_on_a_disk_that_was_temporarily_full()
    {
        using var disk = new ThinDisk(40);
        var file = Path.Combine(disk.Path, "log.db");
        await using var writer = NodeProcess.StartSelf("writer", "raft-log", file);
        for (var turn = 0; turn < 2; turn++)
        {
            await writer.WaitForLine(l => l.StartsWith("ACK ", StringComparison.Ordinal), Timeout, "storing");
            disk.FillBackingStore();
            await writer.WaitForLine(
                l => l.StartsWith("DISK SQLite", StringComparison.Ordinal),
                Timeout,
                "the disk refuses"
            );
            disk.FreeBackingStore();
            await writer.WaitForLine(l => l == "DISK works", Timeout, "the disk works again");
        }
        var last = writer.OutputLines.Count;
        await Eventually.True(() => writer.OutputLines.Count > last + 5000, "it goes on");
        await writer.Kill();
        disk.Remount();
        await AssertAcknowledgedStoredAsync(writer, file);
    }

    private static Task AssertAcknowledgedStoredAsync(NodeProcess writer, string file)
    {
        ulong[] told =
        [
            .. writer
                .OutputLines.Where(l => l.StartsWith("ACK ", StringComparison.Ordinal))
                .Select(l => ulong.Parse(l[4..])),
        ];
        Assert.Equal(Enumerable.Range(1, told.Length).Select(i => (ulong)i), told);
        return AssertStoredAsync(file, told[^1]);
    }

    /// <summary>Asserts that the log contains every entry up to the last acknowledged one, unchanged.</summary>
    private static async Task AssertStoredAsync(string file, ulong acknowledged)
    {
        var found = new TaskCompletionSource<RaftLogSlice>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var log = RaftLogs.Open(file, create: false, trouble => found.TrySetException(trouble!));
        Assert.True(
            log.Contents.View.Last.Index.Value >= acknowledged,
            $"{acknowledged} was acknowledged, the log ends at {log.Contents.View.Last}"
        );
        log.Read(new LogIndex(1), ulong.MaxValue, slice => found.TrySetResult(slice));
        var read = (await found.Task.WaitAsync(Timeout)).Batches;
        Assert.Equal(log.Contents.View.Last.Index.Value, (ulong)read.Length);
        Assert.All(read, b => Assert.Equal(RaftLogs.Payload(b.First.Value, 300), b.Payload.ToArray()));
    }
}
