using System.IO.Compression;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests the conversion of single-table format 1 files, and the placement of rows in format 2.</summary>
public sealed class StateConversionTests : IDisposable
{
    private const int Megabyte = 1_000_000;

    private readonly TemporaryFolder _folder = new();

    private string Path => _folder.Of("state.db");

    public void Dispose() => _folder.Dispose();

    /// <summary>The state file comes from a release that wrote format 1, and holds a namespace and user data.</summary>
    [Fact]
    public async Task A_format_1_state_opens_intact_and_is_converted_while_it_is_read_and_written()
    {
        Unpack();
        var model = Model(out var last);
        var ear = new EngineObserver();
        var cluster = "eos/main";
        using (
            var engine = KvEngine.Open(
                Path,
                cluster,
                Membership.FromVoters([]),
                StateFiles.CreateSettings(),
                digestInterval: 10,
                ear
            )
        )
        {
            Assert.Equal(last, engine.Opened.Position.Index);
            var feed = new EngineFeed(engine, last.Value);
            Assert.Equal("$value", await feed.Ask("get plain"));
            Assert.Equal(":300", await feed.Ask("scard s"));
            var end = (last.Value / 10 + 30) * 10;
            for (var index = last.Value + 1; index <= end; index++)
            {
                var command = $"hset h f{index * 7 % 300} {new string('v', (int)(index * 37 % 900))}";
                feed.Foreign(command);
                model.Apply(new LogIndex(index), EngineFeed.Time(new LogIndex(index)), EngineFeed.Entries(command)[0]);
            }
            await ear.Reaches(end);
            Assert.Equal(model.Mark.Digest.ToString(), engine.DigestAt(new LogIndex(end)));
            await Eventually.True(() => StateFiles.IsConverted(Path), "it is converted");
            Assert.Null((await Verify(engine)).Trouble);
        }
        using var again = KvEngine.Open(
            Path,
            cluster,
            Membership.FromVoters([]),
            StateFiles.CreateSettings(),
            digestInterval: 10,
            new EngineObserver()
        );
        Assert.Null((await Verify(again)).Trouble);
        Assert.Null(ear.Failure);
    }

    /// <summary>A copy of the database and its WAL between or during steps is what a kill would leave.</summary>
    [Fact]
    public void A_conversion_killed_at_any_point_keeps_all_rows_and_resumes()
    {
        var rows = Sample();
        Write(rows);
        StateFiles.MakeOld(Path);
        var pieces = 0;
        using (var db = Open(Path))
        {
            for (var isOld = true; isOld; pieces++)
            {
                db.Run("BEGIN IMMEDIATE");
                isOld = StateConversion.Step(db);
                Crash($"{pieces}-middle", rows);
                db.Run("COMMIT");
                Crash($"{pieces}-end", rows);
                if (pieces != 2)
                    continue;
                db.Vacuum();
                var copy = StateMaintenance.Copy(Path, _folder.Of("copy"), StateFiles.CreateSettings());
                Assert.Equal(rows.Count, copy.Machine.Digest.Rows);
                Check(System.IO.Path.Combine(_folder.Of("copy"), "state.db"), rows);
            }
        }
        Assert.True(pieces > 5, $"{pieces}");
    }

    [Fact]
    public void Opening_a_format_1_file_raises_its_version_so_that_older_releases_reject_it()
    {
        Unpack();
        using var db = StateDatabase.OpenWriter(
            Path,
            new StateOrigin("eos/main", Membership.FromVoters([])),
            StateFiles.CreateSettings()
        );
        Assert.Equal(3, db.Number("PRAGMA user_version"));
    }

    /// <summary>
    /// SQLite reads whole records to compare keys, so a large record slows down searches for its small neighbors.
    /// </summary>
    [Fact]
    public void Large_records_and_long_keys_are_stored_in_separate_tables()
    {
        Write(Sample());
        using var db = Open(Path);
        Assert.InRange(db.Number("SELECT max(length(k) + length(v)) FROM rows"), 1, StateTables.MaxSmallRecordBytes);
        Assert.InRange(db.Number("SELECT max(length(k)) FROM large_rows"), 1, StateTables.MaxShortKeyBytes);
        Assert.Equal(10, db.Number("SELECT count(*) FROM long_key_rows"));
    }

    [Fact]
    public void Full_and_range_scans_need_no_temporary_sort()
    {
        Write(Sample());
        using var db = Open(Path);
        foreach (var sql in new[] { StateTables.AllRows, StateTables.RangeRows })
        {
            var plan = new List<string>();
            using (var rows = db.Query("EXPLAIN QUERY PLAN " + sql).Rows())
                while (rows.Next())
                    plan.Add(rows.Text(3));
            Assert.NotEmpty(plan);
            Assert.DoesNotContain(plan, line => line.Contains("TEMP", StringComparison.Ordinal));
        }
    }

    private void Unpack()
    {
        using var packed = new GZipStream(
            File.OpenRead(RepositoryFile.Path("Eos.Tests/Golden/state-of-format-1.db.gz")),
            CompressionMode.Decompress
        );
        using var file = File.Create(Path);
        packed.CopyTo(file);
    }

    /// <summary>Loads the file's rows into an in-memory state machine, reading them as format 1.</summary>
    private KvMachine Model(out LogIndex last)
    {
        using var db = SqliteFile.Open(Path, create: false, TimeSpan.Zero);
        var store = new MemoryStore();
        using (var rows = db.Query("SELECT k, v FROM rows").Rows())
            while (rows.Next())
                store.Put(rows.Blob(0), rows.Blob(1));
        var mark = StateMark.Load(db);
        store.Commit(mark.Machine);
        last = mark.Position.Index;
        return new KvMachine(store);
    }

    /// <summary>Returns small rows, some with megabyte values and some with very long keys.</summary>
    private static List<(byte[] Key, byte[] Value)> Sample()
    {
        var rows = new List<(byte[], byte[])>();
        for (var i = 0; i < 9000; i++)
            rows.Add(([2, (byte)(i >> 8), (byte)i], new byte[i % 300]));
        for (var i = 0; i < 10; i++)
            rows.Add(([2, (byte)(i * 3), 7, 1], new byte[Megabyte]));
        for (var i = 0; i < 10; i++)
            rows.Add(([2, (byte)(i * 3), .. new byte[Megabyte / 4], 1], [1]));
        return rows;
    }

    private void Write(List<(byte[] Key, byte[] Value)> rows)
    {
        using var state = StateFiles.Open(Path);
        var digest = default(KvDigest);
        foreach (var (key, value) in rows)
        {
            state.Put(key, value);
            digest = digest.With(key, value);
        }
        state.Commit(new KvMark(new LogIndex(1), TimeSpan.Zero, digest));
        state.Seal(1);
        state.Close();
    }

    private static SqliteFile Open(string path) =>
        StateDatabase.OpenWriter(
            path,
            new StateOrigin(StateFiles.Cluster, StateFiles.Founders),
            StateFiles.CreateSettings()
        );

    private void Crash(string name, List<(byte[] Key, byte[] Value)> rows)
    {
        var crashed = _folder.Of(name);
        File.Copy(Path, crashed);
        File.Copy(Path + "-wal", crashed + "-wal");
        Check(crashed, rows);
        File.Delete(crashed);
    }

    private static void Check(string file, List<(byte[] Key, byte[] Value)> rows)
    {
        using var db = Open(file);
        Assert.Null(StateMaintenance.FindDamage(db, StateMark.Load(db), () => false));
        foreach (var (key, value) in rows.Where((_, i) => i % 100 == 0))
            Assert.Equal(value, StateTables.Get(db, key));
        while (StateConversion.IsInProgress(db))
            StateConversion.Step(db);
        Assert.Null(StateMaintenance.FindDamage(db, StateMark.Load(db), () => false));
    }

    private static Task<StateVerdict> Verify(KvEngine engine)
    {
        var found = new TaskCompletionSource<StateVerdict>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Verify(found.SetResult);
        return found.Task.WaitAsync(EngineFeed.Timeout);
    }
}
