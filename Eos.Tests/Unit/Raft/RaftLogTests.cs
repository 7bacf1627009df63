using Eos.Kernel;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Tests.Support.RaftLogs;

namespace Eos.Tests.Unit.Raft;

public sealed class RaftLogTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string File => _folder.Of("log.db");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Stored_entries_term_and_vote_survive_reopening_the_log()
    {
        using (var log = Open(File))
        {
            Assert.Equal(LogPosition.Start, log.Contents.View.Last);
            var end = await log.StoreAsync(
                Persist(3, "b:7777", null, Batch(1, 1, 5), Batch(1, 6), Change(3, 7, "a:7777", "b:7777"))
            );
            Assert.Equal(new LogPosition(new Term(3), new LogIndex(7)), end);
        }
        using var again = Open(File, create: false);
        var c = again.Contents;
        Assert.Equal((new Term(3), new MemberId("b:7777")), (c.Term, c.Vote!.Value));
        Assert.Equal(new LogPosition(new Term(3), new LogIndex(7)), c.View.Last);
        Assert.Equal("1:1 3:7", Terms(c));
        Assert.Equal(TimeSpan.FromTicks(70), c.LogTime);
        var membership = Assert.Single(c.Memberships);
        Assert.Equal((7ul, 7ul, 2), (membership.At.Value, membership.Membership.Epoch, membership.Membership.Quorum));
        var read = await again.ReadAsync(3);
        Assert.Equal(LogPosition.Start, read.Previous);
        Assert.Equal([1ul, 6, 7], read.Batches.Select(b => b.First.Value));
        Assert.Equal(Payload(6, 20), read.Batches[1].Payload.ToArray());
        Assert.Equal(["a:7777", "b:7777"], read.Batches[2].Membership!.Voters.Select(v => v.Value));
    }

    [Fact]
    public async Task Uncommitted_entries_are_replaced_by_those_of_a_new_leader()
    {
        using (var log = Open(File))
        {
            await log.StoreAsync(Persist(1, null, null, Batch(1, 1, 3), Batch(1, 4), Batch(2, 5)));
            var end = await log.StoreAsync(Persist(4, null, 4, Batch(4, 4)));
            Assert.Equal(new LogPosition(new Term(4), new LogIndex(4)), end);
        }
        using var again = Open(File);
        Assert.Equal("1:1 4:4", Terms(again.Contents));
        Assert.Equal([1ul, 4], (await again.ReadAsync(1)).Batches.Select(b => b.First.Value));
    }

    [Fact]
    public async Task A_read_stops_at_the_size_limit_and_returns_the_preceding_position()
    {
        using var log = Open(File);
        await log.StoreAsync(
            Persist(1, null, null, [.. Enumerable.Range(1, 20).Select(i => Batch(1, (ulong)i, bytes: 100))])
        );
        var read = await log.ReadAsync(11, maxBytes: 400);
        Assert.Equal(new LogPosition(new Term(1), new LogIndex(10)), read.Previous);
        Assert.Equal([11ul, 12], read.Batches.Select(b => b.First.Value));
        Assert.Empty((await log.ReadAsync(21)).Batches);
    }

    [Fact]
    public async Task Trimming_rounds_down_to_a_batch_boundary()
    {
        using (var log = Open(File))
        {
            await log.StoreAsync(Persist(2, null, null, Batch(1, 1, 3), Batch(1, 4, 3), Batch(2, 7, 3)));
            log.Trim(new LogIndex(5));
            await Eventually.Is(() => log.ReadAsync(1), r => r.Batches.IsEmpty, "entry 1 is trimmed");
            Assert.Equal(new LogPosition(new Term(1), new LogIndex(3)), (await log.ReadAsync(4)).Previous);
        }
        using var again = Open(File);
        Assert.Equal(new LogPosition(new Term(1), new LogIndex(3)), again.Contents.View.Base);
        Assert.Equal("1:4 2:7", Terms(again.Contents));
    }

    [Fact]
    public async Task A_snapshot_trims_a_log_that_contains_its_position_and_replaces_any_other_log()
    {
        using (var log = Open(File))
        {
            await log.StoreAsync(Persist(2, null, null, Batch(1, 1, 3), Batch(1, 4, 3)));
            Assert.Equal(
                6ul,
                (await log.StartAfterAsync(new LogPosition(new Term(1), new LogIndex(3)), TimeSpan.FromTicks(10)))
                    .Index
                    .Value
            );
            Assert.Equal(
                9ul,
                (await log.StartAfterAsync(new LogPosition(new Term(2), new LogIndex(9)), TimeSpan.FromTicks(99)))
                    .Index
                    .Value
            );
        }
        using var again = Open(File);
        Assert.Equal((9ul, 9ul), (again.Contents.View.Base.Index.Value, again.Contents.View.Last.Index.Value));
        Assert.Equal(TimeSpan.FromTicks(99), again.Contents.LogTime);
        Assert.Empty(again.Contents.View.Terms);
        await again.StoreAsync(Persist(2, null, null, Batch(2, 10)));
    }

    [Fact]
    public async Task The_log_file_stays_bounded_under_append_and_trim_and_shrinks_after_a_burst()
    {
        using var log = Open(File);
        var next = 1ul;
        for (var round = 0; round < 40; round++)
        {
            await Append(100);
            log.Trim(new LogIndex(next - 50));
            await Eventually.Is(() => log.ReadAsync(next - 51), r => r.Batches.IsEmpty, "it is trimmed");
            Assert.True(
                new FileInfo(File).Length < 6 << 20,
                $"round {round}: {new FileInfo(File).Length} bytes for 250 kB of entries"
            );
        }
        await Append(2000);
        await Eventually.True(() => new FileInfo(File).Length > 8 << 20, "the burst is in the file");
        log.Trim(new LogIndex(next - 1));
        await Eventually.True(() => new FileInfo(File).Length < 3 << 20, "the burst's space is given back");

        async Task Append(int count)
        {
            await log.StoreAsync(
                Persist(
                    1,
                    null,
                    null,
                    [.. Enumerable.Range(0, count).Select(i => Batch(1, next + (ulong)i, bytes: 5000))]
                )
            );
            next += (ulong)count;
        }
    }

    [Fact]
    public void The_log_of_another_member_or_cluster_is_rejected_with_its_path_in_the_error()
    {
        Open(File).Dispose();
        foreach (
            var other in new[] { Owner with { Cluster = "other" }, Owner with { Member = new MemberId("b:7777") } }
        )
        {
            var refused = Assert.Throws<RaftLogRefused>(() => RaftLog.Open(File, other, true, LogSettings, _ => { }));
            Assert.Contains(File, refused.Message);
            Assert.Contains("own data folder", refused.Message);
        }
    }

    [Fact]
    public void A_missing_foreign_locked_or_newer_log_file_is_rejected_and_left_unchanged()
    {
        Assert.Contains("is missing", Assert.Throws<RaftLogRefused>(() => Open(File, create: false)).Message);
        System.IO.File.WriteAllText(_folder.Of("text"), new string('x', 5000));
        Assert.Contains(_folder.Of("text"), Assert.Throws<RaftLogRefused>(() => Open(_folder.Of("text"))).Message);
        Assert.Equal(new string('x', 5000), System.IO.File.ReadAllText(_folder.Of("text")));
        using (var db = SqliteFile.Open(_folder.Of("other.db"), true, TimeSpan.Zero))
            db.Run("CREATE TABLE t (x)");
        Assert.Contains("not a Raft log", Assert.Throws<RaftLogRefused>(() => Open(_folder.Of("other.db"))).Message);
        using (var log = Open(File))
            Assert.Contains("in use", Assert.Throws<RaftLogRefused>(() => Open(File)).Message);
        using (var db = SqliteFile.Open(File, false, TimeSpan.Zero))
            db.Run("PRAGMA user_version = 7");
        Assert.Contains("has format 7", Assert.Throws<RaftLogRefused>(() => Open(File)).Message);
    }

    [Theory]
    [InlineData("UPDATE batches SET payload = x'00' WHERE first = 3")]
    [InlineData("UPDATE batches SET term = 2 WHERE first = 3")]
    [InlineData("DELETE FROM batches WHERE first = 1")]
    [InlineData("UPDATE hard SET term = 7")]
    [InlineData("DELETE FROM hard")]
    [InlineData("DELETE FROM terms")]
    [InlineData("INSERT INTO terms VALUES (0, 1); UPDATE terms SET first = 3 WHERE term = 1")]
    public async Task A_modified_row_is_detected_when_the_log_is_opened(string change)
    {
        using (var log = Open(File))
            await log.StoreAsync(Persist(2, null, null, Batch(1, 1), Batch(1, 2), Batch(1, 3)));
        using (var db = SqliteFile.Open(File, false, TimeSpan.Zero))
            foreach (var statement in change.Split("; "))
                db.Run(statement);
        var refused = Assert.Throws<RaftLogRefused>(() => Open(File));
        Assert.Contains(File, refused.Message);
        Assert.Contains("raft-add-observer", refused.Message);
    }

    [Fact]
    public async Task A_flipped_bit_that_hides_the_last_entry_is_detected_when_opening_with_verify()
    {
        using (var log = Open(File))
            await log.StoreAsync(Persist(2, null, null, Batch(1, 1), Batch(1, 2), Batch(1, 3)));
        long page;
        using (var db = SqliteFile.Open(File, false, TimeSpan.Zero))
            page = db.Number("SELECT rootpage FROM sqlite_master WHERE name = 'batches'");
        const int CellCount = 4;
        FileDamage.FlipBit(File, ((page - 1) * RaftLogRows.PageSize) + CellCount);

        var owner = RaftLogFile.OwnerOf(File, LogSettings);
        var refused = Assert.Throws<RaftLogRefused>(() =>
            RaftLog.Open(File, owner, false, LogSettings, _ => { }, verify: true)
        );

        Assert.True(refused.IsDamage);
    }

    [Theory]
    [InlineData("UPDATE batches SET payload = x'00' WHERE first = 2")]
    [InlineData("DELETE FROM batches WHERE first = 2")]
    public async Task A_modified_or_missing_row_in_the_middle_of_the_log_is_detected_on_read(string change)
    {
        using (var log = Open(File))
            await log.StoreAsync(Persist(2, null, null, Batch(1, 1), Batch(1, 2), Batch(1, 3)));
        using (var db = SqliteFile.Open(File, false, TimeSpan.Zero))
            db.Run(change);
        var said = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var damaged = Open(File, health: e => said.TrySetResult(e));
        damaged.Read(new LogIndex(1), 1000, _ => said.TrySetResult(null));
        Assert.Contains(
            "entry 2",
            Assert.IsType<RaftLogRefused>(await said.Task.WaitAsync(Eventually.Timeout)).Message
        );
    }

    [Fact]
    public async Task Failed_reads_are_retried_in_their_original_order()
    {
        using (var log = Open(File))
            await log.StoreAsync(Persist(1, null, null, Batch(1, 1), Batch(1, 2), Batch(1, 3)));
        var health = System.Threading.Channels.Channel.CreateUnbounded<Exception?>();
        using var again = Open(File, create: false, health: e => health.Writer.TryWrite(e));
        await again.StoreAsync(Persist(1, null, null, Batch(1, 4)));
        RefuseNewStatements(again);
        var found = System.Threading.Channels.Channel.CreateUnbounded<ulong>();
        foreach (var from in (ulong[])[3, 1, 2])
            again.Read(new LogIndex(from), 1, slice => found.Writer.TryWrite(slice.Batches[0].First.Value));
        foreach (var from in (ulong[])[3, 1, 2])
            Assert.Equal(from, await found.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout));
        Assert.False(
            Assert
                .IsType<SqliteFailure>(await health.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout))
                .IsDamage
        );
        Assert.Null(await health.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout));
        Assert.Equal(5ul, (await again.StoreAsync(Persist(1, null, null, Batch(1, 5)))).Index.Value);
    }

    /// <summary>
    /// Makes new SQL statements fail on the log's connection, like a transient read error. The log recovers by
    /// reconnecting.
    /// </summary>
    private static void RefuseNewStatements(RaftLog log)
    {
        const System.Reflection.BindingFlags hidden =
            System.Reflection.BindingFlags.Instance | System.Reflection.BindingFlags.NonPublic;
        var db = typeof(RaftLog).GetField("_db", hidden)!.GetValue(log)!;
        var handle = (SQLitePCL.sqlite3)typeof(SqliteFile).GetField("_handle", hidden)!.GetValue(db)!;
        SQLitePCL.raw.sqlite3_limit(handle, SQLitePCL.raw.SQLITE_LIMIT_SQL_LENGTH, 10);
    }

    [Fact]
    public async Task A_truncated_last_page_is_detected_when_the_log_is_opened()
    {
        using (var log = Open(File))
            await log.StoreAsync(
                Persist(2, null, null, [.. Enumerable.Range(1, 50).Select(i => Batch(1, (ulong)i, bytes: 3000))])
            );
        using (var stream = System.IO.File.OpenWrite(File))
            stream.SetLength(stream.Length - 2000);
        var refusal = Assert.Throws<RaftLogRefused>(() => Open(File)).Message;
        Assert.True(refusal.Contains("damaged", StringComparison.Ordinal), refusal);
    }

    [Fact]
    public async Task A_write_that_would_leave_a_gap_fails_the_log_permanently()
    {
        var said = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var log = Open(File, health: e => said.TrySetResult(e));
        log.Store(Persist(1, null, null, Batch(1, 5)), _ => said.TrySetResult(null));
        Assert.IsType<InvalidOperationException>(await said.Task.WaitAsync(Eventually.Timeout));
    }

    [FullDiskFact]
    public async Task On_a_full_disk_nothing_is_acknowledged_until_there_is_space_again()
    {
        using var mount = new TinyMount(4);
        var health = System.Threading.Channels.Channel.CreateUnbounded<Exception?>();
        using var log = RaftLogs.Open(System.IO.Path.Combine(mount.Path, "log.db"), health: e =>
            health.Writer.TryWrite(e)
        );
        await log.StoreAsync(Persist(1, null, null, Batch(1, 1)));
        var filler = mount.Fill();
        var acknowledged = new System.Collections.Concurrent.ConcurrentQueue<ulong>();
        var last = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        for (var i = 2ul; i <= 10; i++)
        {
            var index = i;
            log.Store(Persist(1, null, null, Batch(1, i, bytes: 20_000)), _ =>
            {
                acknowledged.Enqueue(index);
                if (index == 10)
                    last.SetResult();
            });
        }
        Assert.IsType<SqliteFailure>(await health.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout));
        Assert.Empty(acknowledged);
        Assert.Single((await log.ReadAsync(1)).Batches);
        System.IO.File.Delete(filler);
        Assert.Null(await health.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout));
        await last.Task.WaitAsync(Eventually.Timeout);
        Assert.Equal(Enumerable.Range(2, 9).Select(i => (ulong)i), acknowledged);
        Assert.Equal(10, (await log.ReadAsync(1)).Batches.Length);
    }

    [Fact]
    public void The_binary_encoding_of_a_membership_is_stable() =>
        Assert.Equal(
            "08051206" + "0a04613a3737" + "12060a04623a3737" + "1a060a04633a3737",
            Convert.ToHexStringLower(
                RaftWire.Members.Encode(
                    new Membership(5, [new MemberId("a:77"), new MemberId("b:77")], [new MemberId("c:77")])
                )
            )
        );

    private static string Terms(RaftLogContents contents) =>
        string.Join(' ', contents.View.Terms.Select(t => $"{t.Term}:{t.First}"));
}
