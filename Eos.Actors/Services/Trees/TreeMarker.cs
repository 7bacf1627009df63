using Eos.Api;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>Marks a directory and its descendants as part of a tree, parents first. Idempotent.</summary>
/// <param name="tree">The tree id, or 0 to remove the marks.</param>
/// <param name="isArrival">Whether feed readers must list the directories.</param>
internal sealed class TreeMarker(TreeDependencies dependencies, DirectoryId tree, bool isArrival)
{
    private const int MaxConcurrency = 16,
        MaxLinks = 100_000;

    private readonly List<TreeName> _links = [];

    /// <summary>The root of a nested closed tree that was found and left unchanged, or 0.</summary>
    public DirectoryId OtherTree { get; private set; }

    /// <summary>The nested trees that exist only for the events of a bucket. They were left unchanged too.</summary>
    public HashSet<DirectoryId> OpenTrees { get; } = [];

    public async Task MarkAsync(DirectoryId top, CancellationToken cancel)
    {
        var waiting = new Stack<TreeName>([new(top, "")]);
        while (waiting.Count > 0)
        {
            var some = Enumerable.Range(0, Math.Min(MaxConcurrency, waiting.Count)).Select(_ => waiting.Pop()).ToList();
            var pages = await Task.WhenAll(
                some.Select(after => dependencies.RunAsync(steps => steps.MarkAsync(after, tree, isArrival), cancel))
            );
            foreach (var (after, page) in some.Zip(pages))
            {
                if (page.Next.Length > 0)
                    waiting.Push(after with { Name = page.Next });
                _links.AddRange(page.Links.Select(link => after with { Name = link }).Take(MaxLinks - _links.Count));
                foreach (var child in page.Children)
                {
                    if (
                        dependencies.TreeOf(child.Id) is not { } nested
                        || await IsAbsorbedAsync(child.Id, nested, cancel)
                    )
                        waiting.Push(new(child.Id, ""));
                    else if (nested.IsOpen)
                        OpenTrees.Add(child.Id);
                    else
                        OtherTree = child.Id;
                }
            }
        }
    }

    /// <summary>Returns a directory with a hard link to a file outside the tree, or null if none was found.</summary>
    public async Task<DirectoryId?> FindCrossingLinkAsync(CancellationToken cancel)
    {
        foreach (var link in _links.DistinctBy(link => link.Name))
            if (
                await dependencies.RunAsync(steps => steps.TreeOfHiddenFileAsync(link.Directory, link.Name), cancel)
                    is { } other
                && other != tree
                && !OpenTrees.Contains(other)
            )
                return link.Directory;
        return null;
    }

    private async Task<bool> IsAbsorbedAsync(DirectoryId root, TreeSettings nested, CancellationToken cancel) =>
        nested is { IsOpen: true, IsReady: true }
        && await dependencies.RunAsync(steps => steps.FindAsync(root), cancel) is { } record
        && record.Tree != root;
}
