using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <remarks>This part has crash recovery and the invariants that must hold afterwards.</remarks>
public sealed partial class NamespaceInMemory
{
    /// <summary>The directories whose timer will store the deferred steps of handovers and moves.</summary>
    private readonly HashSet<DirectoryId> _arrivals = [];

    /// <summary>Whether the steps of handovers wait for <see cref="StoreHandovers"/>, as they do for a timer.</summary>
    public bool DelaysHandoverWrites { get; set; }

    public void StoreHandovers()
    {
        while (_arrivals.Count > 0)
        {
            var id = _arrivals.First();
            _arrivals.Remove(id);
            Deliver(id, new DirectoryProtocol.StoreHandovers());
        }
    }

    public void CrashDirectory(DirectoryId id) => Activate(id).Crash();

    public void CrashMover() => _mover.Crash();

    /// <summary>Restarts all directories, which lose what they have not stored.</summary>
    public void CrashDirectories() => _directories.Values.ToList().ForEach(directory => directory.Crash());

    /// <summary>Lets the mover send one request.</summary>
    public void StepMover() => _mover.Step(Tell);

    /// <summary>Returns the paths of a directory and everything below it.</summary>
    public IEnumerable<(string Path, bool IsDirectory)> Tree(string path, DirectoryId at)
    {
        yield return (path, true);
        foreach (var entry in State(at).Entries.All)
        {
            if (entry is not ChildEntry child)
                yield return ($"{path}/{entry.Name}", false);
            else
                foreach (var below in Tree($"{path}/{entry.Name}", child.Id))
                    yield return below;
        }
    }

    /// <summary>Advances time and retries all unanswered messages until no work is pending.</summary>
    public void Heal()
    {
        for (var round = 0; round < 200; round++)
        {
            Now += TimeSpan.FromSeconds(10);
            for (var i = 0; i < 30 && !_mover.IsIdle; i++)
                _mover.Step(Tell);
            TickAll();
            if (
                _mover.IsIdle
                && _directories.Values.All(d =>
                    d.State is { Prepared.IsEmpty: true, Moves.IsEmpty: true, Outbox.IsEmpty: true }
                )
            )
                return;
        }
        Assert.Fail("names are still held, or renamings not settled");
    }

    /// <summary>Makes every directory retry its unanswered messages.</summary>
    public void TickAll()
    {
        foreach (var id in _directories.Keys.ToList())
        {
            Deliver(id, new DirectoryProtocol.Tick());
            Deliver(id, new DirectoryProtocol.RepeatHandovers());
        }
    }

    /// <summary>
    /// Asserts that each entry has one name, that each directory has the right parent and leads to the root, and that
    /// the indexes agree.
    /// </summary>
    public void MustBeOneTree()
    {
        var alive = _directories.Keys.Where(id => State(id).Life == Life.Live).ToDictionary(id => id, State);
        var named = new Dictionary<string, DirectoryId>();
        foreach (var (id, state) in alive)
        {
            foreach (var entry in state.Entries.All)
                Assert.True(
                    named.TryAdd(
                        entry is ChildEntry child ? $"cid:{child.Id}" : $"fid:{((FileEntry)entry).File.Id}",
                        id
                    ),
                    $"{entry.Name} in {id} has another name too"
                );
        }
        foreach (var (id, state) in alive.Where(d => d.Key != DirectoryId.Root))
        {
            Assert.Equal(named[$"cid:{id}"], state.Self!.Parent);
            var at = id;
            var depth = 0;
            while (at != DirectoryId.Root)
            {
                Assert.True(depth++ < 100, $"the way up from {id} has no end");
                at = State(at).Self!.Parent;
            }
        }
        var rows = new IndexInMemory();
        foreach (var (id, directory) in _directories)
        {
            directory.Flush();
            rows.Apply(id, [.. IndexRules.RowsOf(directory.State)]);
        }
        Assert.Equal(rows.All, Rows.All);
    }

    /// <summary>Returns whether a path exists, or null if that can't be determined now.</summary>
    public bool? Has(string path) =>
        Do(h => new Stat(h, path)) switch
        {
            Status => true,
            Refused { Why: Errno.NoEntry } => false,
            Unknown => null,
            var other => throw new Xunit.Sdk.XunitException($"unexpected {other}"),
        };
}
