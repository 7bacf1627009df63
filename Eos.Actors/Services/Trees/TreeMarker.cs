using Eos.Api;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>Gives all directories below one the same mark, parents before children. It can be repeated.</summary>
/// <param name="tree">0: their marks are removed.</param>
/// <param name="isArrival">Readers of the feed must list them.</param>
internal sealed class TreeMarker(TreeParts parts, DirectoryId tree, bool isArrival)
{
    private const int Width = 16,
        MaxLinks = 100_000;

    private readonly List<TreeName> _links = [];

    /// <summary>The top of another tree that was met, and left as it is; 0: none.</summary>
    public DirectoryId OtherTree { get; private set; }

    public async Task MarkAsync(DirectoryId top, CancellationToken cancel)
    {
        var waiting = new Stack<TreeName>([new(top, "")]);
        while (waiting.Count > 0)
        {
            var some = Enumerable.Range(0, Math.Min(Width, waiting.Count)).Select(_ => waiting.Pop()).ToList();
            var pages = await Task.WhenAll(
                some.Select(after => parts.RunAsync(steps => steps.MarkAsync(after, tree, isArrival), cancel))
            );
            foreach (var (after, page) in some.Zip(pages))
            {
                if (page.Next.Length > 0)
                    waiting.Push(after with { Name = page.Next });
                _links.AddRange(page.Links.Select(link => after with { Name = link }).Take(MaxLinks - _links.Count));
                foreach (var child in page.Children)
                {
                    if (parts.TreeOf(child.Id) is null)
                        waiting.Push(new(child.Id, ""));
                    else
                        OtherTree = child.Id;
                }
            }
        }
    }

    /// <returns>A directory with a hard link whose file lies outside the tree; null: none was met.</returns>
    public async Task<DirectoryId?> FindCrossingLinkAsync(CancellationToken cancel)
    {
        foreach (var link in _links.DistinctBy(link => link.Name))
            if (
                await parts.RunAsync(steps => steps.TreeOfHiddenFileAsync(link.Directory, link.Name), cancel)
                    is { } other
                && other != tree
            )
                return link.Directory;
        return null;
    }
}
