using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests that the part of the log that must be replayed at startup is bounded at any write rate.</summary>
public sealed class StateReplayTests : IDisposable
{
    private const int Sets = 2000;

    private readonly TemporaryFolder _folder = new();

    private string Path => _folder.Of("state.db");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("replay.changes = 100", 1, 50)]
    [InlineData("replay.log-size = 64 KiB", 500, 65)]
    public async Task A_constantly_overwritten_row_is_flushed_at_the_limit_of_changes_or_log_bytes(
        string bound,
        int size,
        int behind
    )
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(
            Path,
            ear,
            $"flush-interval = 10m, keep.interval = 10m, keep.entries = 1000000, {bound}"
        );
        var feed = new EngineFeed(engine);
        var value = new string('v', size);
        for (var i = 0; i < Sets; i++)
            feed.Foreign($"set key {value}");
        await ear.Reaches(feed.Last.Value);
        await Eventually.Is(
            () => Task.FromResult(InFile),
            at => at >= (ulong)(Sets - behind),
            $"all but {behind} of {Sets} entries are in the file"
        );
    }

    /// <summary>The limit is checked between rounds, and a round applies up to 64 batches.</summary>
    [Theory]
    [InlineData(100, 100)]
    [InlineData(99, 163)]
    [InlineData(1, 163)]
    public async Task Applying_pauses_at_the_replay_limit_while_the_file_cannot_be_written(
        ulong beforeTheRush,
        ulong max
    )
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(Path, ear, "replay.changes = 100");
        using var other = SqliteFile.Open(Path, create: false, TimeSpan.FromMinutes(1));
        other.Run("BEGIN IMMEDIATE");
        var feed = new EngineFeed(engine);
        while (feed.Last.Value < beforeTheRush)
            feed.Foreign("set key 1");
        await ear.Reaches(beforeTheRush);

        for (var i = 0; i < Sets; i++)
            feed.Foreign("set key 1");
        await ear.Reaches(100);
        await Eventually.Stays(
            () => ear.AppliedUpTo.Value <= max,
            TimeSpan.FromMilliseconds(300),
            "it applied more than a start may have to apply again"
        );

        other.Run("ROLLBACK");
        await ear.Reaches(feed.Last.Value);
    }

    private ulong InFile
    {
        get
        {
            using var db = SqliteFile.Open(Path, create: false, TimeSpan.FromMinutes(1));
            return StateMark.Load(db).Position.Index.Value;
        }
    }
}
