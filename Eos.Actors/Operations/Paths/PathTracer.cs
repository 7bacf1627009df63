using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The result of resolving a path.</summary>
/// <param name="Real">The path with links resolved, as far as it exists and the caller may enter it.</param>
/// <param name="Directories">The directories of the resolved part, from the top down.</param>
/// <param name="ForeignLink">
/// A followed link that is not owned by root, the caller or the owner of its target, or null.
/// </param>
internal sealed record TracedPath(EosPath Real, ImmutableArray<DirectoryRecord> Directories, EosPath? ForeignLink);

/// <summary>Resolves a token's path when it is issued, so that later changes to links do not alter its scope.</summary>
internal sealed class PathTracer(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    public async Task<TracedPath> TraceAsync(EosPath path)
    {
        var directories = new List<DirectoryRecord>();
        var links = new List<FoundFile>();
        while (directories.Count < path.Names.Length && links.Count <= PathWalker.MaxLinks)
        {
            var (found, _) = await StatEntryAsync(path.Names[..(directories.Count + 1)].Aggregate(EosPath.Root, Below));
            if (found is FoundDirectory directory)
            {
                directories.Add(directory.Record);
                continue;
            }

            if (
                found is not FoundFile { Record: { IsLink: true, IsHardLink: false } } link
                || link.Path.Parent.Follow(link.Record.Link).Path is not { } target
            )
                break;
            links.Add(link);
            path = path.Names[(directories.Count + 1)..].Aggregate(target, Below);
            directories.Clear();
        }

        uint[] trusted = [0, Who.Uid, directories.LastOrDefault()?.Owner.Uid ?? 0];
        var foreign = links.Find(link => !trusted.Contains(link.Record.Owner.Uid));
        return new TracedPath(path, [.. directories], foreign?.Path);
    }

    private static EosPath Below(EosPath directory, string name) => directory.Child(name);
}
