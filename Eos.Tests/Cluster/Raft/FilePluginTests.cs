using Akka.Actor;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.Data.Sqlite;

namespace Eos.Tests.Cluster;

/// <summary>Runs the journal conformance tests on a node's local journal.</summary>
public sealed class FileJournalConformance : JournalConformance, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    protected override string Hocon => FilePlugins.Hocon(_folder.Of("journal.db"));

    /// <summary>One thread does all work on the file, so more ids would add no interleavings.</summary>
    protected override int ConcurrentIds => 10;

    /// <summary>Akka.Persistence.Sql reads 1,000 events at once.</summary>
    protected override int ManyEvents => 1500;

    /// <summary>Akka.Persistence.Sql replaces the writer id with its own, so this reads the stored one.</summary>
    protected override string StoredWriter(string sent)
    {
        using var stored = SqliteFile.Open(_folder.Of("journal.db"), create: false, Eventually.Timeout);
        using var rows = stored.Query("SELECT writer_uuid FROM journal").Rows();
        Assert.True(rows.Next());
        return rows.Text(0);
    }

    /// <summary>Akka.Persistence.Sql gives all events in a transaction the same timestamp.</summary>
    [Fact]
    public async Task Writes_of_many_actors_share_transactions()
    {
        const int actors = 200;
        var ids = Enumerable.Range(0, actors).Select(i => $"id{i}");
        foreach (var id in ids)
            Journal.Tell(new WriteMessages([new AtomicWrite(Event(id, 1))], Probe.Ref, 1));
        Assert.Equal(actors, (await Answers(2 * actors)).OfType<WriteMessageSuccess>().Count());

        using var stored = SqliteFile.Open(_folder.Of("journal.db"), create: false, Eventually.Timeout);
        Assert.InRange(stored.Number("SELECT COUNT(DISTINCT created) FROM journal"), 1, actors / 2);
    }

    public void Dispose() => _folder.Dispose();
}

/// <summary>Runs the snapshot store conformance tests on a node's local snapshot store.</summary>
public sealed class FileSnapshotStoreConformance : SnapshotStoreConformance, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    protected override string Hocon => FilePlugins.Hocon(_folder.Of("journal.db"));

    public void Dispose() => _folder.Dispose();
}

/// <summary>
/// Checks that a node's local journal file is compatible with Akka.Persistence.Sql under every plugin name.
/// </summary>
public sealed class FilePluginTests : IDisposable
{
    private const string Quiet = "\nakka.loglevel = OFF\nakka.stdout-loglevel = OFF";
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private sealed record AppendText(string Text);

    /// <summary>Accumulates strings. Saves a snapshot after the third and stores the others as events.</summary>
    private sealed class TextAccumulator : ReceivePersistentActor
    {
        private string _text = "";

        public TextAccumulator()
        {
            Recover<SnapshotOffer>(offer => _text = (string)offer.Snapshot);
            Recover<string>(text => _text += text);
            Command<AppendText>(say =>
            {
                var asker = Sender;
                Persist(say.Text, text =>
                {
                    _text += text;
                    if (LastSequenceNr == 3)
                        SaveSnapshot(_text);
                    else
                        asker.Tell(_text);
                });
            });
            Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));
            Command<DeleteMessagesSuccess>(_ => Context.Stop(Self));
        }

        public override string PersistenceId => "fs-1";
    }

    [Fact]
    public async Task The_journal_file_is_compatible_with_earlier_releases_in_both_directions()
    {
        var file = _folder.Of("journal.db");
        var earlier = SqlitePlugins.Hocon(file) + Quiet;
        var today = FilePlugins.Hocon(file) + Quiet;
        Assert.Equal("a", await AppendAsync(earlier, "a"));
        Assert.Equal("ab", await AppendAsync(today, "b"));
        await SnapshotAsync(earlier, "c");
        Assert.Equal("abcd", await AppendAsync(today, "d"));
        Assert.Equal("abcde", await AppendAsync(earlier, "e"));
    }

    [Fact]
    public async Task Earlier_releases_recover_from_a_snapshot_whose_events_were_deleted()
    {
        var file = _folder.Of("journal.db");
        var today = FilePlugins.Hocon(file) + Quiet;
        await AppendAsync(today, "a");
        await AppendAsync(today, "b");
        await SnapshotAsync(today, "c");
        Assert.Equal("abcd", await AppendAsync(SqlitePlugins.Hocon(file) + Quiet, "d"));
    }

    [Fact]
    public async Task The_plugin_classes_of_the_last_release_use_the_same_file()
    {
        var file = _folder.Of("a; b.db");
        await AppendAsync(FilePlugins.ByEarlierClasses(file) + Quiet, "a");
        await AppendAsync(FilePlugins.Hocon(file) + Quiet, "b");
        await SnapshotAsync(FilePlugins.ByEarlierClasses(file) + Quiet, "c");
        Assert.Equal("abcd", await AppendAsync(FilePlugins.Hocon(file) + Quiet, "d"));
    }

    [Fact]
    public async Task Journal_connections_sync_each_commit()
    {
        const long full = 2;
        await AppendAsync(FilePlugins.Hocon(_folder.Of("journal.db")) + Quiet, "a");
        using var connection = new SqliteConnection(LocalJournal.ConnectionTo(_folder.Of("journal.db")));
        connection.Open();
        using var pragma = new SqliteCommand("PRAGMA synchronous", connection);
        Assert.Equal(full, pragma.ExecuteScalar());
    }

    [Fact]
    public async Task No_connection_outlives_its_actor_system()
    {
        var hocon = FilePlugins.Hocon(_folder.Of("journal.db")) + Quiet;
        await AppendAsync(hocon, "a");
        Assert.Equal([_folder.Of("journal.db")], Directory.GetFiles(_folder.Path));
        File.Delete(_folder.Of("journal.db"));
        Assert.Equal("b", await AppendAsync(hocon, "b"));
    }

    /// <summary>SQLite records WAL mode in bytes 18 and 19 of the file header.</summary>
    [Fact]
    public async Task The_journal_file_uses_write_ahead_logging()
    {
        await AppendAsync(FilePlugins.Hocon(_folder.Of("journal.db")) + Quiet, "a");
        Assert.Equal([2, 2], File.ReadAllBytes(_folder.Of("journal.db"))[18..20]);
    }

    [Fact]
    public void A_file_that_is_not_a_database_is_rejected_with_its_path_and_left_unchanged()
    {
        var path = _folder.Of("journal.db");
        File.WriteAllText(path, new string('x', 5000));
        using var file = new JournalFile(path);
        var refusal = Assert.Throws<SqliteFailure>(file.Prepare);
        Assert.Contains(path, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(new string('x', 5000), File.ReadAllText(path));
        File.Delete(path);
        file.Prepare();
        Assert.True(File.Exists(path));
    }

    private static async Task<string> AppendAsync(string hocon, string text)
    {
        using var system = ActorSystem.Create("memory", hocon);
        var memory = system.ActorOf(Props.Create<TextAccumulator>());
        var answer = await memory.Ask<string>(new AppendText(text), Eventually.Timeout);
        await system.Terminate();
        return answer;
    }

    /// <summary>
    /// Sends the third string and waits for the actor to save its snapshot, delete its events and stop.
    /// </summary>
    private static async Task SnapshotAsync(string hocon, string text)
    {
        using var system = ActorSystem.Create("memory", hocon);
        var memory = system.ActorOf(Props.Create<TextAccumulator>());
        var ended = memory.WatchAsync();
        memory.Tell(new AppendText(text));
        Assert.True(await ended.WaitAsync(Eventually.Timeout));
        await system.Terminate();
    }
}
