using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>An entry of a <see cref="RestorePlan"/>.</summary>
internal sealed class RestoreNode(RestoreNode? parent, RestoreItem item, string target, string source)
{
    public RestoreNode? Parent => parent;

    public string Target { get; } = item.CopyName is "" ? target : $"{RemotePath.Parent(target)}/{item.CopyName}";

    public string Source => source;

    /// <summary>The source of the nearest entry, from this one upward, that the snapshot has, or empty.</summary>
    public string NearestSource => Item.Past != 0 ? source : parent?.NearestSource ?? "";

    public RestoreItem Item { get; set; } = item;

    /// <summary>The entries of a directory that differ, contain differences, or have hard links.</summary>
    public List<RestoreNode> Children { get; } = [];

    /// <summary>The name of the same file that a <see cref="RestoreAction.Link"/> links to.</summary>
    public RestoreNode? Original { get; set; }

    public bool HasFailed { get; set; }

    public bool IsStep =>
        Item.Action
            is not (RestoreAction.None or RestoreAction.Keep or RestoreAction.KeepVersion or RestoreAction.Skip);

    /// <summary>Pins the paths of a directory to the directories that were compared.</summary>
    public Anchor[] Anchors => [new(Target, Item.Live, IsFile: false), new(source, Item.Past, IsFile: false)];

    /// <summary>Returns a node for the directory above a plan. Without a path, it pins nothing.</summary>
    public static RestoreNode Above(string path = "", ulong id = 0) =>
        new(null, new("", RestoreAction.None) { Live = id }, path, "");

    /// <summary>Returns this entry and all below it, each directory before its entries.</summary>
    public IEnumerable<RestoreNode> Walk() => Children.SelectMany(child => child.Walk()).Prepend(this);
}

/// <summary>Compares a tree with its state in a snapshot, and collects the steps of a restore.</summary>
/// <param name="policy">The options by which the gateway chooses the steps. Without any, they are exact.</param>
internal sealed class RestorePlan(
    EosClient client,
    ImmutableSortedDictionary<string, string> policy,
    Action<string> showProgress,
    CancellationToken cancel
)
{
    private const string ProtectedLinkWarning =
        "is skipped, because it was a hard link to a file that another directory protects";

    private int _directories;

    /// <summary>The number of entries that the gateway has listed, and that need no step or message.</summary>
    public int Unchanged { get; private set; }

    /// <summary>Compares one entry. An exact restore has two items for an entry of another kind.</summary>
    public Task<List<RestoreNode>> CompareAsync(RestoreNode parent, string target, string source) =>
        CompareAsync(parent, target, source, policy);

    /// <summary>Adds the step that creates a missing directory, without its entries, and returns it.</summary>
    public async Task<RestoreNode> AddParentAsync(RestoreNode above, string target, string source)
    {
        var directory = (await CompareAsync(above, target, source))[^1];
        above.Children.Add(directory);
        return directory;
    }

    /// <summary>Returns the entries of the plan, each directory before its entries.</summary>
    public async Task<List<RestoreNode>> BuildAsync(RestoreNode above, string target, string source)
    {
        foreach (var node in await CompareAsync(above, target, source, policy.Add("space", "")))
            await AddAsync(node);

        while (above.Parent is { } parent)
            above = parent;
        List<RestoreNode> nodes = [.. above.Walk().Skip(1)];
        foreach (var names in nodes.Where(node => node.Item.IsLinked).GroupBy(node => node.Item.Past))
            PlanLinks([.. names]);
        foreach (var node in nodes.Where(node => node is { IsStep: true, Original: null, Item.IsProtectedLink: true }))
            node.Item = node.Item with { Action = RestoreAction.Skip, Warning = ProtectedLinkWarning };
        return nodes;
    }

    /// <summary>
    /// Restores a file under one of its names, preferably an intact one, and links the others to it. That name's
    /// directory becomes the file's home, so it is never a protected link.
    /// </summary>
    private static void PlanLinks(List<RestoreNode> names)
    {
        var candidates = names.FindAll(name => !name.Item.IsProtectedLink);
        if (candidates.Count == 0)
            return;

        var intact = candidates.Find(name => name.Item.Action is RestoreAction.None or RestoreAction.Update);
        var original = intact ?? candidates.Find(name => name.Item.IsAtHome) ?? candidates[0];
        foreach (var name in names.Where(name => name != original))
        {
            name.Original = original;
            name.Item = name.Item with
            {
                Action = name.Item.Live == intact?.Item.Live ? RestoreAction.None : RestoreAction.Link,
            };
        }
    }

    /// <summary>Removes a newer directory as a whole, unless something in it must stay.</summary>
    private static void PlanRemoval(RestoreNode directory)
    {
        var isVersioned = directory.Item.IsVersioned;
        var stays = directory
            .Walk()
            .Any(node =>
                node.Item.Action is RestoreAction.Keep or RestoreAction.Skip or RestoreAction.Unlock
                || (isVersioned && !node.Item.IsDirectory)
            );
        if (stays)
            directory.Item = directory.Item with { Action = RestoreAction.None };
        else if (!isVersioned)
        {
            var losses = directory.Walk().SelectMany(node => node.Item.Losses.Split(", ")).Except([""]);
            directory.Item = directory.Item with { Losses = string.Join(", ", losses) };
            directory.Children.Clear();
        }
    }

    private async Task<List<RestoreNode>> CompareAsync(
        RestoreNode parent,
        string target,
        string source,
        ImmutableSortedDictionary<string, string> options
    )
    {
        var isMissing = parent.Item is { Action: RestoreAction.Create, Live: 0 };
        var report = await (isMissing ? client : client.At(parent.Anchors)).AdministerAsync(
            "snapshot",
            "compare",
            [isMissing ? "" : target, source],
            options,
            cancel
        );
        return [.. report.Records.Select(record => new RestoreNode(parent, RestoreItem.Parse(record), target, source))];
    }

    private async Task AddAsync(RestoreNode node)
    {
        if (node.Item is { IsDirectory: true, Action: not (RestoreAction.Skip or RestoreAction.Unlock) })
        {
            showProgress($"comparing: {++_directories} directories");
            try
            {
                await AddEntriesAsync(node);
            }
            catch (EosException error) when (error.Why != Errno.NoNetwork)
            {
                node.Children.Clear();
                var warning = $"is skipped: {error.Message}";
                node.Item = node.Item with { Action = RestoreAction.Skip, Why = error.Why, Warning = warning };
            }
            if (node.Item.Action == RestoreAction.Remove)
                PlanRemoval(node);
        }

        if (
            node.Children.Count > 0
            || node.Item is not { Action: RestoreAction.None, IsLinked: false, Note: "", Warning: "", FormerShares: [] }
        )
            node.Parent!.Children.Add(node);
        else
            Unchanged++;
    }

    private async Task AddEntriesAsync(RestoreNode directory)
    {
        string[] paths =
        [
            directory.Item.Live == 0 ? "" : directory.Target,
            directory.Item.Past == 0 ? "" : directory.Source,
        ];
        for (var after = ""; after is not null; )
        {
            var options = policy.Add("after", after).Add("above", directory.NearestSource);
            var page = await client
                .At(directory.Anchors)
                .AdministerAsync("snapshot", "compare", paths, options, cancel);
            foreach (var item in page.Records.Select(RestoreItem.Parse))
                await AddAsync(
                    new(directory, item, $"{directory.Target}/{item.Name}", $"{directory.Source}/{item.Name}")
                );
            after = page.Lines.FirstOrDefault();
        }
    }
}
