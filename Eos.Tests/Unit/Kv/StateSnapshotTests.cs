using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests the chunked transfer of a snapshot to a lagging member.</summary>
public sealed class StateSnapshotTests : IDisposable
{
    private const int PieceSize = 500;

    private readonly TemporaryFolder _folder = new();
    private readonly EngineObserver _ear = new();
    private readonly KvEngine _leader;
    private readonly EngineFeed _feed;

    public StateSnapshotTests()
    {
        _leader = StateFiles.Engine(_folder.Of("leader.db"), _ear, "snapshot-hold = 30s, keep.interval = 5ms");
        _feed = new EngineFeed(_leader);
        for (var i = 0; i < 30; i++)
            _feed.Foreign($"set key{i} value{i}", $"hset hash field{i} {new string('v', i * 10)}");
        _feed.Members(StateFiles.Founders with { Epoch = 3 });
    }

    public void Dispose()
    {
        _leader.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_member_that_receives_all_chunks_has_the_state_and_continues_from_it()
    {
        var kept = await Kept(61);
        var ear = new EngineObserver();
        using var follower = StateFiles.Engine(_folder.Of("follower.db"), ear);
        var pieces = await Pieces(kept);
        Assert.True(pieces.Count > 3);
        Assert.True(pieces[0].Snapshot.Size > 0);
        foreach (var piece in pieces)
            Assert.Equal((piece.Offset + (ulong)piece.Bytes.Length, piece == pieces[^1]), await Send(follower, piece));
        var info = pieces[0].Snapshot;
        var feed = new EngineFeed(follower, after: info.Position.Index.Value);
        Assert.Equal("$value7", await feed.Ask("get key7"));
        Assert.Equal(":30", await feed.Ask("hlen hash"));
        for (var i = 0; i < 9; i++)
        {
            feed.Foreign($"set more{i} 1");
            _feed.Foreign($"set more{i} 1");
        }
        await ear.Reaches(70);
        await _ear.Reaches(70);
        Assert.NotNull(_leader.DigestAt(new LogIndex(70)));
        Assert.Equal(_leader.DigestAt(new LogIndex(70)), follower.DigestAt(new LogIndex(70)));
        Assert.DoesNotContain(_folder.Files(), f =>
            f.Contains("-import", StringComparison.Ordinal) || f.EndsWith("-new", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_state_is_built_while_the_chunks_arrive()
    {
        var pieces = await Pieces(await Kept(61));
        using var follower = StateFiles.Engine(_folder.Of("follower.db"), new EngineObserver());
        await Send(follower, pieces[0]);
        Assert.True(File.Exists(_folder.Of("follower.db-new")));
    }

    [Fact]
    public async Task A_disk_error_during_a_snapshot_export_and_the_recovery_are_both_reported()
    {
        var kept = await Kept(61);
        Directory.CreateDirectory(_folder.Of("leader.db-export")); // This makes the export fail.
        _leader.Export(kept, 0, PieceSize, _ => { });
        await Eventually.Is(() => Task.FromResult(_ear.SnapshotReports), s => s.Count == 1, "the refusal is told");
        var trouble = _ear.SnapshotReports.Single()!.Message;
        Assert.Contains("leader.db", trouble, StringComparison.Ordinal);
        _leader.Export(kept, 0, PieceSize, _ => { });
        Directory.Delete(_folder.Of("leader.db-export"));
        Assert.NotEmpty(await Pieces(kept));
        Assert.Equal([trouble, null], _ear.SnapshotReports.Select(s => s?.Message));
        Assert.Null(_ear.Failure);
    }

    [Fact]
    public async Task A_transfer_resumes_after_a_restart_and_the_installed_state_survives_another()
    {
        var pieces = await Pieces(await Kept(61));
        var half = pieces.Count / 2;
        using (var follower = StateFiles.Engine(_folder.Of("follower.db"), new EngineObserver()))
            foreach (var piece in pieces.Take(half))
                await Send(follower, piece);
        using (var follower = StateFiles.Engine(_folder.Of("follower.db"), new EngineObserver()))
        {
            Assert.Equal((pieces[half].Offset, false), await Send(follower, pieces[0]));
            Assert.Equal((pieces[half].Offset, false), await Send(follower, pieces[half + 1]));
            foreach (var piece in pieces.Skip(half))
                await Send(follower, piece);
        }
        using var again = StateFiles.Engine(_folder.Of("follower.db"), new EngineObserver());
        Assert.Equal(pieces[0].Snapshot.Position, again.Opened.Position);
        Assert.Equal(3ul, again.Opened.Membership.Epoch);
        Assert.Equal(
            "$value29",
            await new EngineFeed(again, after: again.Opened.Position.Index.Value).Ask("get key29")
        );
    }

    [Fact]
    public async Task Startup_deletes_leftover_snapshot_files_but_keeps_an_import_that_is_still_needed()
    {
        await _feed.Own("set a 1");
        await Kept(62);
        var old = new[] { "leader.db-new", "leader.db-export", "leader.db-export.new", "leader.db-import-1-62-1000" };
        _leader.Dispose();
        foreach (var name in old)
            File.WriteAllText(_folder.Of(name), "half");
        File.WriteAllText(_folder.Of("leader.db-import-1-63-1000"), "half");
        using var again = StateFiles.Engine(_folder.Of("leader.db"), new EngineObserver());
        Assert.Equal("$1", await new EngineFeed(again, after: 62).Ask("get a"));
        Assert.DoesNotContain(_folder.Files(), old.Contains);
        var piece = new SnapshotPiece(
            again.Opened with
            {
                Position = new LogPosition(new Term(1), new LogIndex(63)),
                Size = 1000,
            },
            4,
            new byte[6]
        );
        Assert.Equal((10ul, false), await Send(again, piece));
    }

    [Fact]
    public async Task A_snapshot_that_arrives_damaged_changes_nothing_and_is_fetched_again()
    {
        var pieces = await Pieces(await Kept(61));
        using var follower = StateFiles.Engine(_folder.Of("follower.db"), new EngineObserver());
        var feed = new EngineFeed(follower);
        feed.Foreign("set mine 1");
        for (var at = 0; at < pieces.Count; at += 2)
        {
            var received = 0ul;
            var installed = false;
            for (var i = 0; i < pieces.Count; i++)
                (received, installed) = await Send(follower, i == at ? Flipped(pieces[i]) : pieces[i]);
            Assert.Equal((0ul, false), (received, installed));
            Assert.Equal("$1", await feed.Ask("get mine"));
        }
        foreach (var piece in pieces.SkipLast(1))
            await Send(follower, piece);
        Assert.Equal((pieces[0].Snapshot.Size, true), await Send(follower, pieces[^1]));
        Assert.Equal("nil", await feed.Ask("get mine"));
    }

    [Fact]
    public async Task A_snapshot_and_the_log_after_it_are_retained_while_the_snapshot_is_fetched()
    {
        var kept = await Kept(61);
        var first = await Piece(kept, 0);
        var told = _ear.KeptSnapshots.Last();
        Assert.Equal(first.Snapshot, told);
        for (var i = 0; i < 20; i++)
            await _feed.Own($"set later{i} 1");
        Assert.Equal(first.Snapshot, (await Piece(kept, 0)).Snapshot);
        Assert.Equal(told, _ear.KeptSnapshots.Last());
        var newer = first.Snapshot with { Position = new LogPosition(new Term(1), new LogIndex(70)) };
        var next = await Eventually.Is(
            () => Piece(newer, 100),
            p => p.Snapshot.Position.Index.Value >= 70,
            "a newer snapshot"
        );
        Assert.Equal(0ul, next.Offset);
        Assert.Single(_folder.Files(), f => f.Contains("-export", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_snapshot_that_is_no_longer_read_is_deleted()
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(_folder.Of("short.db"), ear, "snapshot-hold = 10ms, keep.interval = 5ms");
        var feed = new EngineFeed(engine);
        await feed.Own("set a 1");
        var kept = await Eventually.Is(
            () => Task.FromResult(ear.KeptSnapshots.LastOrDefault()),
            k => k is not null,
            "it is kept"
        );
        var piece = new TaskCompletionSource<SnapshotPiece>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Export(kept!, 0, PieceSize, piece.SetResult);
        await piece.Task.WaitAsync(EngineFeed.Timeout);
        await Eventually.Is(
            async () =>
            {
                await feed.Own("incr a");
                return _folder.Files();
            },
            files => !files.Any(f => f.Contains("short.db-export", StringComparison.Ordinal)),
            "the file is gone"
        );
        await Eventually.Is(
            () => Task.FromResult(ear.KeptSnapshots.Last().Position.Index),
            i => i > kept!.Position.Index,
            "later states are kept again"
        );
    }

    [Fact]
    public async Task A_read_that_is_queued_behind_a_backup_retains_the_snapshot()
    {
        using var backup = new ManualResetEventSlim();
        using var errands = new StateWorker(_ => { }, "state-errands", threads: 1);
        var export = new StateExport(
            _folder.Of("busy.db"),
            StateFiles.Cluster,
            StateFiles.CreateSettings(),
            errands,
            _ => { }
        );
        errands.Run(() => backup.Wait(EngineFeed.Timeout));

        export.Enqueue(() => { });
        Assert.True(export.IsHeld);

        backup.Set();
        await Eventually.Is(() => Task.FromResult(export.IsHeld), isHeld => !isHeld, "the hold ends");
    }

    private async Task<SnapshotInfo> Kept(ulong index) =>
        (
            await Eventually.Is(
                () => Task.FromResult(_ear.KeptSnapshots.LastOrDefault()),
                k => k?.Position.Index.Value >= index,
                $"entry {index} is kept"
            )
        )!;

    private async Task<List<SnapshotPiece>> Pieces(SnapshotInfo asked)
    {
        var pieces = new List<SnapshotPiece> { await Piece(asked, 0) };
        while (pieces[^1].Offset + (ulong)pieces[^1].Bytes.Length < pieces[^1].Snapshot.Size)
            pieces.Add(await Piece(pieces[^1].Snapshot, pieces[^1].Offset + (ulong)pieces[^1].Bytes.Length));
        return pieces;
    }

    private Task<SnapshotPiece> Piece(SnapshotInfo asked, ulong offset)
    {
        var found = new TaskCompletionSource<SnapshotPiece>(TaskCreationOptions.RunContinuationsAsynchronously);
        _leader.Export(asked, offset, PieceSize, found.SetResult);
        return found.Task.WaitAsync(EngineFeed.Timeout);
    }

    private static Task<(ulong, bool)> Send(KvEngine follower, SnapshotPiece piece)
    {
        var kept = new TaskCompletionSource<(ulong, bool)>(TaskCreationOptions.RunContinuationsAsynchronously);
        follower.Import(
            new SnapshotChunk(new Term(1), piece.Snapshot, piece.Offset, piece.Bytes, 0, default),
            (received, installed) => kept.SetResult((received, installed))
        );
        return kept.Task.WaitAsync(EngineFeed.Timeout);
    }

    private static SnapshotPiece Flipped(SnapshotPiece piece)
    {
        var bytes = piece.Bytes.ToArray();
        bytes[bytes.Length / 2] ^= 4;
        return piece with { Bytes = bytes };
    }
}
