using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Counts how often the manifest of an unloaded directory with many subdirectories is loaded.</summary>
public sealed class SleepReaderTests : IAsyncLifetime, IEventReader, IPageStore
{
    private readonly ActorSystem _system = ActorSystem.Create("unloaded", "akka.loglevel = WARNING");
    private readonly DirectoryModel _model = DirectoryModel.Begun();
    private readonly Collector _answers;
    private readonly IActorRef _reader;
    private (DirectoryState State, long Number) _manifest;
    private int _loads;

    public SleepReaderTests()
    {
        _answers = new(_system);
        var dependencies = new DirectoryParts(
            () => ActorRefs.Nobody,
            ActorRefs.Nobody,
            DirectoryModel.Settings,
            SystemClock.Instance,
            () => true
        );
        var manifests = _system.ActorOf(Props.Create(() => new ManifestStore(this)));
        _reader = _system.ActorOf(SleepReader.Props(dependencies, new(manifests, this, this, TimeSpan.FromMinutes(1))));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Theory]
    [InlineData(300)]
    [InlineData(3000)]
    public async Task A_walk_loads_the_manifest_once_and_releases_it_after_the_last_page(int count)
    {
        AddChildren(count);

        var names = new List<string>();
        while (names.Count < count)
            names.AddRange(await ReadNamesAsync(names.LastOrDefault() ?? ""));
        Assert.Equal((count, 1), (names.Distinct().Count(), _loads));

        await ReadNamesAsync("");
        Assert.Equal(2, _loads);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task A_page_shows_the_changes_since_the_previous_one(bool isCompacted, int loads)
    {
        AddChildren(300);
        await ReadNamesAsync("");

        AddChild("a", 99);
        if (isCompacted)
            Compact();

        Assert.Equal("a", (await ReadNamesAsync(""))[0]);
        Assert.Equal(loads, _loads);
    }

    Task<IReadOnlyList<object>?> IEventReader.ReadAsync(string persistenceId, long after) =>
        Task.FromResult<IReadOnlyList<object>?>(after < _manifest.Number ? null : [.. _model.Journal.Skip((int)after)]);

    Task<ImmutableArray<PageRow>> IPageStore.ReadAsync(string persistenceId, ImmutableArray<ulong> keys) =>
        throw new NotSupportedException();

    Task IPageStore.PutAsync(string persistenceId, ImmutableArray<PageRow> pages) => throw new NotSupportedException();

    Task IPageStore.DropAsync(string persistenceId, ImmutableArray<ulong> keys) => throw new NotSupportedException();

    Task<ImmutableArray<ulong>> IPageStore.ListAsync(string persistenceId) => throw new NotSupportedException();

    private void AddChildren(int count)
    {
        for (var number = 0; number < count; number++)
            AddChild($"d{number:d4}", 100 + (ulong)number);
        Compact();
    }

    private void AddChild(string name, ulong id)
    {
        var call = _model.Call();
        call = call with { AnsweredBelow = call.Op.Number };
        _model.Ask<ChildMade>(new MakeChild(DirectoryModel.Id, call, name, new(id), null));
    }

    private void Compact() => _manifest = (_model.State, _model.Journal.Count);

    private async Task<List<string>> ReadNamesAsync(string after)
    {
        _reader.Tell(new Peek(DirectoryModel.Id, _model.Call().Op, after, 100), _answers.Ref);
        return [.. (await _answers.Next<Page>()).Entries.Select(entry => entry.Name)];
    }

    private sealed class ManifestStore : ReceiveActor
    {
        public ManifestStore(SleepReaderTests test) =>
            Receive<LoadSnapshot>(load =>
            {
                test._loads++;
                var metadata = new SnapshotMetadata(load.PersistenceId, test._manifest.Number, DateTime.MinValue);
                Sender.Tell(
                    new LoadSnapshotResult(new SelectedSnapshot(metadata, test._manifest.State), long.MaxValue)
                );
            });
    }
}
