using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

namespace Eos.Tests.Support;

/// <summary>The conformance tests that every snapshot store must pass. Subclasses configure the store.</summary>
public abstract class SnapshotStoreConformance : IAsyncLifetime
{
    /// <summary>HOCON that makes the store under test the default snapshot store.</summary>
    protected abstract string Hocon { get; }

    /// <summary>False for a store that loses its data with its actor system.</summary>
    protected virtual bool IsDurable => true;

    protected ActorSystem System { get; private set; } = null!;

    protected Collector Probe { get; private set; } = null!;

    private IActorRef Store => Persistence.Instance.Apply(System).SnapshotStoreFor("");

    public Task InitializeAsync()
    {
        StartSystem();
        return Task.CompletedTask;
    }

    public virtual async Task DisposeAsync() => await System.Terminate();

    private void StartSystem()
    {
        System = ActorSystem.Create(
            "snapshots",
            ConfigurationFactory.ParseString(
                Hocon
                    + """

                    akka.loglevel = OFF
                    akka.stdout-loglevel = OFF
                    """
            )
        );
        Probe = new Collector(System);
        Started();
    }

    /// <summary>Called after the actor system has started, before the first request to the store.</summary>
    protected virtual void Started() { }

    /// <summary>Called before the test saves a snapshot of the given id.</summary>
    protected virtual Task Introduce(string id) => Task.CompletedTask;

    protected async Task<SnapshotMetadata> Save(string id, long number, object snapshot)
    {
        await Introduce(id);
        Store.Tell(new SaveSnapshot(new SnapshotMetadata(id, number, DateTime.MinValue), snapshot), Probe.Ref);
        return (await Probe.Next<SaveSnapshotSuccess>()).Metadata;
    }

    protected async Task<SelectedSnapshot?> Load(
        string id,
        SnapshotSelectionCriteria? criteria = null,
        long to = long.MaxValue
    )
    {
        Store.Tell(new LoadSnapshot(id, criteria ?? SnapshotSelectionCriteria.Latest, to), Probe.Ref);
        var result = await Probe.Next<LoadSnapshotResult>();
        Assert.Equal(to, result.ToSequenceNr);
        return result.Snapshot;
    }

    private async Task<SnapshotMetadata[]> SaveFive(string id)
    {
        var saved = new SnapshotMetadata[5];
        for (var i = 1; i <= 5; i++)
            saved[i - 1] = await Save(id, i * 10, $"{id} at {i * 10}");
        return saved;
    }

    [Fact]
    public async Task Loading_an_id_without_snapshots_returns_null() => Assert.Null(await Load("nobody"));

    [Fact]
    public async Task The_latest_snapshot_is_loaded()
    {
        var saved = await SaveFive("a");
        var found = await Load("a");
        Assert.Equal("a at 50", found!.Snapshot);
        Assert.Equal(saved[4], found.Metadata);
    }

    [Fact]
    public async Task A_snapshot_is_timestamped_when_it_is_saved()
    {
        var saved = await Save("a", 1, "x");
        Assert.InRange(saved.Timestamp, DateTime.UtcNow.AddMinutes(-5), DateTime.UtcNow.AddMinutes(5));
    }

    [Theory]
    [InlineData(30, "a at 30")]
    [InlineData(39, "a at 30")]
    [InlineData(9, null)]
    public async Task The_latest_snapshot_up_to_a_max_sequence_number_is_loaded(long max, string? expected)
    {
        await SaveFive("a");
        Assert.Equal(expected, (await Load("a", new SnapshotSelectionCriteria(max)))?.Snapshot);
        Assert.Equal(expected, (await Load("a", to: max))?.Snapshot);
    }

    [Fact]
    public async Task The_latest_snapshot_up_to_a_max_timestamp_is_loaded()
    {
        var saved = await SaveFive("a");
        var found = await Load("a", new SnapshotSelectionCriteria(long.MaxValue, saved[2].Timestamp));
        Assert.True(
            found!.Metadata.SequenceNr >= 30 && found.Metadata.Timestamp <= saved[2].Timestamp,
            $"{found.Metadata}"
        );
    }

    [Fact]
    public async Task A_snapshot_below_the_min_sequence_number_is_not_loaded()
    {
        await SaveFive("a");
        Assert.Null(await Load("a", new SnapshotSelectionCriteria(long.MaxValue, DateTime.MaxValue, 51)));
    }

    [Fact]
    public async Task The_criteria_None_match_no_snapshot()
    {
        await SaveFive("a");
        Assert.Null(await Load("a", SnapshotSelectionCriteria.None));
    }

    [Fact]
    public async Task Snapshots_of_different_ids_are_kept_separate()
    {
        await Save("a", 1, "of a");
        await Save("ab", 2, "of ab");
        await Save("a/b c", 3, "of a/b c");
        Assert.Equal("of a", (await Load("a"))!.Snapshot);
        Assert.Equal("of ab", (await Load("ab"))!.Snapshot);
        Assert.Equal("of a/b c", (await Load("a/b c"))!.Snapshot);
    }

    [Fact]
    public async Task Saving_with_the_same_sequence_number_replaces_the_snapshot()
    {
        await Save("a", 1, "old");
        await Save("a", 1, "new");
        Assert.Equal("new", (await Load("a"))!.Snapshot);
    }

    [Fact]
    public async Task Saving_with_the_same_sequence_number_and_timestamp_replaces_the_snapshot()
    {
        var saved = await Save("a", 1, "first");
        foreach (var next in new[] { "second", "third" })
        {
            Store.Tell(new SaveSnapshot(saved, next), Probe.Ref);
            await Probe.Next<SaveSnapshotSuccess>();
            Assert.Equal(next, (await Load("a"))!.Snapshot);
        }
    }

    [Fact]
    public async Task A_single_snapshot_is_deleted_by_its_sequence_number()
    {
        await SaveFive("a");
        var metadata = new SnapshotMetadata("a", 50, DateTime.MinValue);
        Store.Tell(new DeleteSnapshot(metadata), Probe.Ref);
        Assert.Equal(metadata, (await Probe.Next<DeleteSnapshotSuccess>()).Metadata);
        Assert.Equal("a at 40", (await Load("a"))!.Snapshot);
    }

    [Fact]
    public async Task Deleting_by_criteria_removes_only_the_matching_snapshots_of_that_id()
    {
        await SaveFive("a");
        await SaveFive("b");
        Store.Tell(new DeleteSnapshots("a", new SnapshotSelectionCriteria(40)), Probe.Ref);
        await Probe.Next<DeleteSnapshotsSuccess>();
        Assert.Null(await Load("a", to: 40));
        Assert.Equal("a at 50", (await Load("a"))!.Snapshot);
        Assert.Equal("b at 40", (await Load("b", to: 40))!.Snapshot);
    }

    [Fact]
    public async Task A_large_snapshot_is_loaded_intact()
    {
        var large = new string('x', 3_000_000) + "end";
        await Save("a", 1, large);
        Assert.Equal(large, (await Load("a"))!.Snapshot);
    }

    [Fact]
    public async Task Snapshots_survive_a_restart_of_the_actor_system()
    {
        if (!IsDurable)
            return;
        var saved = await SaveFive("a");
        await System.Terminate();
        StartSystem();
        Assert.Equal(saved[4], (await Load("a"))!.Metadata);
    }
}
