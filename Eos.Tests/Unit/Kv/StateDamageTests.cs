using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests that damage in the state file is detected before a row is used.</summary>
public sealed class StateDamageTests : IDisposable
{
    private const int Keys = 60;
    private const string Rule = "u:4004:rwx";

    private readonly TemporaryFolder _folder = new();
    private readonly EngineObserver _ear = new();
    private ulong _last;

    private string Path => _folder.Of("state.db");

    private string Checksums => Path + PageChecksums.Suffix;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task No_flipped_bit_changes_hides_or_adds_a_row_that_is_read()
    {
        await CreateAsync(Levels.VerifiedMetadata);
        var original = await File.ReadAllBytesAsync(Path);
        var checksums = await File.ReadAllBytesAsync(Checksums);
        var rows = ReadRows();
        var random = new Random(267);
        var found = 0;
        for (var round = 0; round < 200; round++)
        {
            await File.WriteAllBytesAsync(Path, original);
            await File.WriteAllBytesAsync(Checksums, checksums);
            var offset = random.Next(round % 4 == 0 ? 1024 : original.Length); // Page 1 holds header and schema.
            FileDamage.FlipBit(Path, offset, random.Next(8));

            if (Record.Exception(() => Assert.Equal(rows, ReadRows())) is { } error)
            {
                Assert.True(error is SqliteFailure or StateRefused, $"byte {offset}: {error}");
                found++;
            }
            if (Check().Run(canRebuild: true) is null)
                Assert.Equal(rows, ReadRows());
            else
                Assert.False(File.Exists(Path));
            File.Delete(Path + "-wal");
            File.Delete(Path + "-shm");
        }
        Assert.InRange(found, 150, 200);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(Levels.VerifiedMetadata)]
    public async Task A_key_with_a_flipped_type_is_detected_as_damage(int format)
    {
        await CreateAsync(format);

        // A record starts with its header size and the types of its key and value: blobs of 7 and 8 bytes.
        Assert.NotEqual(0, FileDamage.FlipText(Path, "\u0003\u001a\u001cukkey32", back: 9));

        Assert.NotNull(Check().Run(canRebuild: true));
    }

    [Fact]
    public async Task A_damaged_row_stops_the_engine_instead_of_being_returned()
    {
        await CreateAsync(Levels.VerifiedMetadata);
        Assert.NotEqual(0, FileDamage.FlipText(Path, Rule));
        using var engine = StateFiles.Engine(Path, _ear);

        var answer = new EngineFeed(engine, _last).Ask("get rule");

        await FailsWithDamageAsync();
        Assert.False(answer.IsCompleted);
    }

    [Fact]
    public async Task Damage_that_only_the_writer_encounters_is_reported_and_the_file_can_be_closed()
    {
        const int PointerMapPage = 1024;
        await CreateAsync(Levels.VerifiedMetadata);
        FileDamage.FlipBit(Path, PointerMapPage);
        var engine = StateFiles.Engine(Path, _ear);

        new EngineFeed(engine, _last).Foreign($"set another {new string('v', 30_000)}");

        await FailsWithDamageAsync();
        await Task.Run(engine.Dispose).WaitAsync(EngineFeed.Timeout);
    }

    [Theory]
    [InlineData("", 4)]
    [InlineData("", Levels.VerifiedMetadata)]
    [InlineData("-wal", 4)]
    public async Task The_scrub_finds_damage_in_rows_that_are_never_read(string suffix, int format)
    {
        await CreateAsync(format);
        using var engine = StateFiles.Engine(Path, _ear, "scrub-interval = 100ms");
        if (suffix == "-wal")
            await new EngineFeed(engine, _last).Own($"set another {Rule}");

        await Eventually.True(() => FileDamage.FlipText(Path + suffix, Rule) > 0, "the row is in the file");

        await FailsWithDamageAsync();
    }

    [Fact]
    public async Task Old_rows_get_checksums_in_the_background_after_a_format_upgrade_or_an_interruption()
    {
        await CreateAsync(Levels.VerifiedMetadata - 1);
        Assert.Equal(["state.db"], _folder.Files());

        using (var engine = StateFiles.Engine(Path, _ear))
        {
            var feed = new EngineFeed(engine, _last);
            SetFormat(feed, Levels.VerifiedMetadata);
            await Eventually.True(HasChecksumsOfLargeRows, "their pages have checksums");
            _last = feed.Last.Value;
        }
        Assert.True(new FileInfo(Checksums).Length * (1024 / sizeof(uint)) <= new FileInfo(Path).Length);

        await File.WriteAllBytesAsync(Checksums, []);
        using (StateFiles.Engine(Path, _ear, "scrub-delay = 100ms"))
            await Eventually.True(HasChecksumsOfLargeRows, "their pages have checksums again");
        Assert.Null(_ear.Failure);
    }

    [Fact]
    public async Task A_state_with_intact_rows_is_kept_if_only_its_checksums_are_damaged()
    {
        await CreateAsync(Levels.VerifiedMetadata);
        var rows = ReadRows();
        FileDamage.FlipBit(Checksums, 0);

        Assert.Null(Check().Run(canRebuild: false));

        Assert.Equal(rows, ReadRows());
    }

    [Theory]
    [InlineData(4)]
    [InlineData(Levels.VerifiedMetadata)]
    public async Task A_damaged_state_that_cannot_be_rebuilt_fails_every_start_and_suggests_eos_restore(int format)
    {
        await CreateAsync(format);
        FileDamage.FlipText(Path, Rule);
        var ofLargeFile = Check(maxVerifiedBytes: 0);
        Assert.Null(ofLargeFile.Run(canRebuild: false));
        ofLargeFile.MarkSuspect();

        for (var start = 0; start < 2; start++)
        {
            var refused = Assert.Throws<StateRefused>(() => ofLargeFile.Run(canRebuild: false));
            Assert.Contains($"{Path} is damaged", refused.Message, StringComparison.Ordinal);
            Assert.Contains("eos restore", refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_state_that_diverges_from_the_majority_is_moved_aside_even_if_its_digest_matches()
    {
        await CreateAsync(Levels.VerifiedMetadata);
        Check().MarkDiverged();

        Assert.Contains("majority", Check().Run(canRebuild: true), StringComparison.Ordinal);

        Assert.Equal(["state.db.damaged"], _folder.Files());
    }

    [Fact]
    public async Task A_damaged_state_is_not_sent_to_another_member()
    {
        await CreateAsync(format: 4);
        FileDamage.FlipText(Path, Rule);
        using var engine = StateFiles.Engine(Path, _ear);

        var piece = ExportAsync(engine, engine.Opened);

        await FailsWithDamageAsync();
        Assert.False(piece.IsCompleted);
    }

    [Fact]
    public async Task A_damaged_snapshot_file_is_rewritten_on_the_next_request()
    {
        await CreateAsync(Levels.VerifiedMetadata);
        using var engine = StateFiles.Engine(Path, _ear);
        var first = await ExportAsync(engine, engine.Opened);
        Assert.NotEqual(0, FileDamage.FlipText(Path + "-export", Rule));

        var second = await ExportAsync(engine, first.Snapshot);

        Assert.Equal(first.Bytes.ToArray(), second.Bytes.ToArray());
    }

    [Fact]
    public async Task A_state_that_is_being_rebuilt_rejects_stale_reads_and_checkpoints()
    {
        using var engine = StateFiles.Engine(Path, _ear);
        ((IStateMachine)engine).BeginRebuild(new LogIndex(1));
        var refusal = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var fate = new TaskCompletionSource<KvFate>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = new KvReading(new ReadConfiguration("", null), fate.SetResult);

        engine.Checkpoint(_folder.Of("copy"), (_, error) => refusal.SetResult(error));
        engine.Read(LogIndex.None, TimeSpan.Zero, [reading], () => true, _ => { });

        Assert.Contains("rebuilding", await refusal.Task.WaitAsync(EngineFeed.Timeout), StringComparison.Ordinal);
        Assert.Equal(KvFateKind.Refused, (await fate.Task.WaitAsync(EngineFeed.Timeout)).Kind);
        var feed = new EngineFeed(engine);
        await feed.Own("set a 1");
        Assert.Equal("$1", await feed.Ask("get a", LogIndex.None));
    }

    /// <summary>Creates and closes a state with small rows, large rows and rows with long keys.</summary>
    private async Task CreateAsync(int format)
    {
        using var engine = StateFiles.Engine(Path, new EngineObserver());
        var feed = new EngineFeed(engine);
        SetFormat(feed, format);
        for (var i = 0; i < Keys; i++)
            feed.Foreign($"set key{i} value{i}", $"set large{i % 5} {new string('v', 3000)}");
        feed.Foreign($"set {new string('k', 950)} 1", "del key7", "del key8");
        await feed.Own($"set rule {Rule}");
        _last = feed.Last.Value;
    }

    private static void SetFormat(EngineFeed feed, int format)
    {
        var rows = ImmutableSortedDictionary<string, string?>.Empty.Add(SystemConfiguration.FormatKey, $"{format}");
        feed.Own(new KvSubmission(new SetConfiguration(null, rows, null), _ => { }));
    }

    /// <summary>Returns all rows, each read both by a scan and by its key.</summary>
    private List<string> ReadRows()
    {
        using var db = StateDatabase.OpenAlone(Path, StateFiles.CreateSettings(), 1 << 20);
        StateDatabase.Identify(db, StateFiles.Cluster);
        return
        [
            $"{StateMark.Load(db).Machine}",
            .. StateMaintenance
                .All(db, () => false)
                .ToList()
                .Select(row =>
                    $"{Convert.ToHexString(row.Key.Span)} {Convert.ToHexString(row.Value.Span)} "
                    + Convert.ToHexString(StateTables.Get(db, row.Key.Span) ?? [])
                ),
        ];
    }

    private bool HasChecksumsOfLargeRows()
    {
        var page = File.ReadAllBytes(Path).AsSpan().IndexOf("large0"u8) / 1024;
        var overflow = File.ReadAllBytes(Path).AsSpan().LastIndexOf("vvvvvvvv"u8) / 1024;
        var checksums = File.ReadAllBytes(Checksums);
        return new[] { page, overflow }.All(number => BitConverter.ToUInt32(checksums, number * sizeof(uint)) != 0);
    }

    private StateCheck Check(long maxVerifiedBytes = long.MaxValue) =>
        new(Path, StateFiles.Cluster, StateFiles.CreateSettings(), maxVerifiedBytes);

    private Task FailsWithDamageAsync() =>
        Eventually.True(() => _ear.Failure is StateRefused { IsDamage: true }, "the member is told of the damage");

    private static Task<SnapshotPiece> ExportAsync(KvEngine engine, SnapshotInfo snapshot)
    {
        var piece = new TaskCompletionSource<SnapshotPiece>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Export(snapshot, 0, 1 << 20, piece.SetResult);
        return piece.Task.WaitAsync(EngineFeed.Timeout);
    }
}
