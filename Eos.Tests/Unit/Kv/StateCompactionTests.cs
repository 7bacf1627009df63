using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Kv;

public sealed class StateCompactionTests : IDisposable
{
    private const int RowCount = 5000;

    private readonly TemporaryFolder _folder = new();
    private readonly StateFile _state;
    private readonly DigestTrackingStore _rows;
    private ulong _index;

    public StateCompactionTests()
    {
        _state = StateFiles.Open(StatePath);
        _state.Checksums.Enable();
        _rows = new DigestTrackingStore(_state);
        for (var i = 0ul; i < RowCount; i++)
            _rows.Put(Eos.Kv.Keys.Number(i), new byte[i % 300]);
        Flush();
    }

    private string StatePath => _folder.Of("state.db");

    public void Dispose()
    {
        _state.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Rows_written_during_and_after_the_copy_are_in_the_compacted_file()
    {
        var compaction = Prepare(() =>
        {
            ChangeRows();
            return false;
        });
        Assert.True(_index > 1, "nothing was written during the copy");
        ChangeRows();

        Assert.Null(Install(compaction));
    }

    [Fact]
    public void The_compacted_file_has_checksums_before_it_is_read()
    {
        using var compaction = Prepare(() => false);
        _state.Close();
        Assert.Null(compaction.Install());

        var checksums = File.ReadAllBytes(StatePath + PageChecksums.Suffix).Chunk(sizeof(uint)).ToList();
        Assert.Equal(new FileInfo(StatePath).Length / StateFiles.CreateSettings().PageSize, checksums.Count);
        Assert.DoesNotContain(checksums, checksum => BitConverter.ToUInt32(checksum) == 0);
    }

    [Theory]
    [InlineData(3, "is damaged")]
    [InlineData(5, "has the digest")]
    public void A_damaged_change_spool_leaves_the_state_unchanged(int offset, string error)
    {
        var compaction = Prepare(() => false);
        ChangeRows();
        using (var spool = File.OpenHandle(StatePath + "-compact-changes", FileMode.Open, FileAccess.Write))
            RandomAccess.Write(spool, "x"u8, offset);

        Assert.Contains(error, Install(compaction));
    }

    [Fact]
    public void Changes_that_cannot_be_spooled_fail_the_compaction_but_not_the_writes()
    {
        var compaction = Prepare(() => false);
        var obstacle = Directory.CreateDirectory(StatePath + "-compact-changes");
        ChangeRows();
        obstacle.Delete();

        Assert.Contains("was left as it was", Install(compaction));
    }

    [Fact]
    public void A_shutdown_interrupts_a_compaction_and_a_checkpoint()
    {
        Assert.Throws<IOException>(() => Prepare(() => true));
        AssertNoTemporaryFiles();

        Assert.Throws<IOException>(() =>
            StateMaintenance.Copy(StatePath, _folder.Of("copy"), StateFiles.CreateSettings(), () => true)
        );
        Assert.Empty(Directory.GetFiles(_folder.Of("copy")));
    }

    [Fact]
    public void Startup_deletes_the_files_of_an_unfinished_compaction()
    {
        using var compaction = Prepare(() => false);
        ChangeRows();
        _state.Close();

        using var engine = StateFiles.Engine(StatePath, new EngineObserver());
        AssertNoTemporaryFiles();
    }

    [Fact]
    public async Task No_entry_is_lost_or_applied_twice_across_compactions()
    {
        using var engine = StateFiles.Engine(_folder.Of("busy.db"), new EngineObserver(), "scrub-interval = 100ms");
        var feed = new EngineFeed(engine);
        var outcomes = Enumerable.Range(0, 3).Select(_ => new TaskCompletionSource<string?>()).ToList();
        outcomes.ForEach(outcome => engine.Compact(outcome.SetResult));
        var all = Task.WhenAll(outcomes.Select(outcome => outcome.Task)).WaitAsync(EngineFeed.Timeout);
        do await feed.Own("incr a");
        while (!all.IsCompleted);

        Assert.All(await all, Assert.Null);
        Assert.Equal($"${feed.Last.Value}", await feed.Ask("get a"));
    }

    [Fact]
    public void A_large_file_is_freed_after_it_has_been_replaced()
    {
        var path = _folder.Of("large");
        using var old = File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.SetLength(old, 100 << 20);
        using var deletion = new GradualDeletion(path);
        StableStorage.WriteFile(path, "new"u8);

        deletion.Free();

        Assert.Equal(4 << 20, RandomAccess.GetLength(old));
        Assert.Equal("new", File.ReadAllText(path));
    }

    [Fact]
    public void A_copy_that_is_loaded_in_batches_has_all_rows()
    {
        var folder = Directory.CreateDirectory(_folder.Of("copy")).FullName;
        StateExtract.Write(
            StatePath,
            folder,
            StateFiles.Cluster,
            (_, value) => value,
            StateFiles.CreateSettings(),
            () => false
        );

        using var copy = StateFiles.Open(Path.Combine(folder, "state.db"));
        Assert.Equal(_state.All(), copy.All());
    }

    private StateCompaction Prepare(Func<bool> isClosing) =>
        StateCompaction.Prepare(StatePath, StateFiles.CreateSettings(), _state.Writer, isClosing);

    /// <summary>Installs the compacted file and checks that the state has all rows, whatever the outcome.</summary>
    private string? Install(StateCompaction compaction)
    {
        var expected = _state.All();
        _state.Close();
        var error = compaction.Install();
        compaction.Dispose();
        AssertNoTemporaryFiles();

        using var reopened = StateFiles.Open(StatePath);
        Assert.Equal(expected, reopened.All());
        Assert.Equal((_state.Sealed.Position, _state.Mark), (reopened.Sealed.Position, reopened.Mark));
        return error;
    }

    private void AssertNoTemporaryFiles() => Assert.Empty(Directory.GetFiles(_folder.Path, "*-compact*"));

    /// <summary>Deletes one row, moves two between the small-row and large-row tables, and adds one.</summary>
    private void ChangeRows()
    {
        _rows.Delete(Eos.Kv.Keys.Number(_index));
        _rows.Put(Eos.Kv.Keys.Number(300 + _index), new byte[1000]);
        _rows.Put(Eos.Kv.Keys.Number(900 - _index), []);
        _rows.Put(Eos.Kv.Keys.Number(RowCount + _index), [1]);
        Flush();
    }

    private void Flush()
    {
        _state.Commit(_state.Mark with { Digest = _rows.Digest });
        _state.Seal(++_index);
        var isWritten = false;
        _state.WhenWritten(() => isWritten = true);
        Assert.True(SpinWait.SpinUntil(Poll, EngineFeed.Timeout));

        bool Poll()
        {
            _state.FlushIfDue();
            return isWritten;
        }
    }
}
