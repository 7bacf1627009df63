using Eos.Kernel;

namespace Eos.Tests.Support.Naming;

internal enum ModelDefect
{
    None,

    /// <summary>Each node remembers for a second which folder a path has named.</summary>
    CachesFolders,

    /// <summary>Each node remembers for a second which file a path has named.</summary>
    CachesFiles,

    /// <summary>One removal in five is acknowledged, and removes nothing.</summary>
    LosesRemovals,
}

/// <summary>
/// A plain file system in memory, whose histories test the checker. Each call takes effect at one random moment, and a
/// few get no answer.
/// </summary>
internal sealed class ModelSite(SimulatedWorld world, ModelDefect defect) : INameSite
{
    private static readonly CallResult Done = new(CallOutcome.Done),
        NotFound = new(CallOutcome.NotFound);

    private readonly Entry _top = new()
    {
        Children = { [INameSite.PlainBucket] = new(), [INameSite.BucketWithBin] = new() },
    };
    private readonly Dictionary<(int Node, string Path), (Entry Entry, TimeSpan Until)> _cache = [];

    public TimeSpan MountCache => TimeSpan.Zero;

    public TimeSpan Now => world.Now;

    public static NameReport Run(ulong seed, ModelDefect defect)
    {
        var world = new SimulatedWorld(seed);
        var workload = new NameWorkload(new ModelSite(world, defect), seed, _ => { });
        world.Run(new(world), () => workload.RunAsync(TimeSpan.FromSeconds(15), width: 4));
        return new(workload.Rounds);
    }

    public Task PauseAsync(TimeSpan time) => Ambient.DelayAsync(time);

    public Task InjectAsync(NameFault fault) => Task.CompletedTask;

    public async Task<CallResult> CallAsync(NameClient client, NameRequest request)
    {
        var isLost = world.Random.Chance(0.005);
        var applying = ApplyLaterAsync(client, request, isLost);
        await PauseAsync(world.Random.Between(1, 30));
        return isLost ? new(CallOutcome.Unknown) : await applying;
    }

    private async Task<CallResult> ApplyLaterAsync(NameClient client, NameRequest request, bool isLost)
    {
        await PauseAsync(world.Random.Between(1, isLost ? 5000 : 20));
        foreach (var key in request.OtherKeys)
            Apply(client, request with { Path = key });
        return Apply(client, request);
    }

    private CallResult Apply(NameClient client, NameRequest request)
    {
        var isKey = client.Protocol == NameProtocol.S3;
        var (path, name) = (request.Path, NameTree.NameOf(request.Path));
        var parent = Find(client, NameTree.ParentOf(path), creates: isKey && request.Kind == CallKind.Upload);
        var entry = request.Kind is CallKind.Read or CallKind.Update
            ? Find(client, path)
            : parent?.Children.GetValueOrDefault(name);
        switch (request.Kind)
        {
            case CallKind.Upload or CallKind.Write when parent is not null:
                parent.Children[name] = new() { Contents = request.Argument };
                return Done;
            case CallKind.MakeFolder when parent is not null:
                return parent.Children.TryAdd(name, new()) ? Done : new(CallOutcome.Exists);
            case var kind when parent is null || entry is null:
                return isKey && kind is CallKind.Remove or CallKind.List ? Done : NotFound;
            case CallKind.Read or CallKind.Stat:
                return Done with { Value = entry.Contents! };
            case CallKind.List:
                return Done with
                {
                    Value = string.Join(
                        ' ',
                        entry.Children.Where(one => one.Value.Contents is not null).Select(one => one.Key)
                    ),
                };
            case CallKind.Update:
                entry.Contents = request.Argument;
                return Done;
            case CallKind.RemoveFolder when entry.Children.Count > 0:
                return new(CallOutcome.NotEmpty);
            case CallKind.Rename:
                return Rename(client, parent, name, request.Argument);
            default:
                if (defect != ModelDefect.LosesRemovals || !world.Random.Chance(0.2))
                    parent.Children.Remove(name);
                return Done;
        }
    }

    private CallResult Rename(NameClient client, Entry from, string name, string target)
    {
        if (Find(client, NameTree.ParentOf(target)) is not { } to)
            return NotFound;
        if (to.Children.GetValueOrDefault(NameTree.NameOf(target)) is { Children.Count: > 0 })
            return new(CallOutcome.NotEmpty);

        from.Children.Remove(name, out var moved);
        to.Children[NameTree.NameOf(target)] = moved!;
        return Done;
    }

    private Entry? Find(NameClient client, string path, bool creates = false)
    {
        if (path.Length == 0)
            return _top;
        if (_cache.TryGetValue((client.Node, path), out var cached) && Now < cached.Until)
            return cached.Entry;

        var parent = Find(client, NameTree.ParentOf(path), creates);
        if (creates)
            parent!.Children.TryAdd(NameTree.NameOf(path), new());
        var entry = parent?.Children.GetValueOrDefault(NameTree.NameOf(path));
        if (
            entry is not null
            && defect == (entry.Contents is null ? ModelDefect.CachesFolders : ModelDefect.CachesFiles)
        )
            _cache[(client.Node, path)] = (entry, Now + TimeSpan.FromSeconds(1));
        return entry;
    }

    private sealed class Entry
    {
        /// <summary>The contents of a file, or null for a folder.</summary>
        public string? Contents { get; set; }

        public Dictionary<string, Entry> Children { get; } = [];
    }
}
