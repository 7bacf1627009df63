using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>
/// Finds who has access to an entry by any of its names. It reads as root, because a hard link can be where the caller
/// cannot go.
/// </summary>
internal sealed class AccessFinder(AdminFacts admin, OperationFacts facts, IOperationContext context)
    : DirectoryClient(admin.Request.Head with { Anchors = [] }, RecycleBin.Keeper, facts, context)
{
    private const string HardLink = "hard-link";

    /// <param name="real">The entry's path. That of a hard link is the link's.</param>
    public async Task<Result<AccessProbe>> FindProbeAsync(EosPath real, FoundEntry found)
    {
        var directories = new List<DirectoryRecord>();
        for (var depth = 0; depth < real.Names.Length; depth++)
        {
            var (above, end) = await GetCachedDirectoryAsync(real.Above(depth));
            if (end is not null)
                return new(end);
            directories.Add(above.Record);
        }

        if (found is FoundDirectory directory)
            directories.Add(directory.Record);
        return new AccessProbe(admin, Facts, Context)
        {
            Real = real,
            Found = found,
            Directories = directories,
        };
    }

    /// <summary>Returns the entry's path, and those of its other hard links.</summary>
    public async Task<List<string>> FindNamesAsync(AccessProbe probe)
    {
        List<string> names = [$"{probe.Real}"];
        if (!probe.HasHardLinks)
            return names;
        await foreach (var path in Shared.FindPathsAsync(probe.Directory.Id, SharedNames.Of(probe.File!)))
            names.Add($"{path}");
        return names;
    }

    /// <summary>Returns the holders by the probe's own path.</summary>
    public async Task<AccessHolders> FindHoldersAsync(AccessProbe probe)
    {
        var entries = new List<(Owner Owner, ImmutableSortedDictionary<string, string> Attributes)>();
        foreach (var directory in probe.Directories.Append(probe.Directory))
            entries.Add((directory.Owner, await EffectiveAsync(directory)));
        if (probe.File is { } file)
            entries.Add((file.Owner, file.Attributes));
        var shares = probe
            .Directories.Select(SharedEntry? (directory) => new SharedEntry(IsFile: false, directory.Id.Value))
            .Append(probe.File?.ShareId is { } id ? new SharedEntry(IsFile: true, id) : null)
            .Distinct()
            .SelectMany(ShareTable.Of(Facts.Instance()).OfEntry)
            .OrderBy(share => share.Id, StringComparer.Ordinal);
        return new(probe, entries, [.. shares.Where(share => !share.HasExpired(Facts.Now))], Facts);
    }

    /// <summary>Returns the holders by the probe's path, and then those who get more by other hard links.</summary>
    /// <param name="maxNames">The number of names above which the others are reported as unknown.</param>
    public async IAsyncEnumerable<AccessHolder> ListAsync(AccessProbe probe, int maxNames = SharedNames.Max)
    {
        var rows = new List<AccessHolder>();
        var holders = await FindHoldersAsync(probe);
        await foreach (var row in holders.ListAsync())
        {
            rows.Add(row);
            yield return row;
        }

        // A user's own row can be an exception to the wider rows, which need not hold for another name.
        var ofUsers = rows.FindAll(row => row is { Kind: HolderKind.User, Share: null });
        rows.RemoveAll(row => row.Kind != HolderKind.Link && ofUsers.Exists(user => !user.Rights.HasFlag(row.Rights)));
        await foreach (var row in ListByOtherNamesAsync(probe, maxNames))
        {
            if (row.Rights == default || rows.Exists(row.AddsNothingTo))
                continue;
            rows.Add(row);
            yield return row;
        }
    }

    private async IAsyncEnumerable<AccessHolder> ListByOtherNamesAsync(AccessProbe probe, int maxNames)
    {
        if (!probe.HasHardLinks)
            yield break;

        var names = SharedNames.Of(probe.File!);
        var untried = names.Count;
        await foreach (var path in Shared.FindPathsAsync(probe.Directory.Id, untried > maxNames ? new([], []) : names))
        {
            if (await FindProbeAsync(path, probe.Found) is not ({ } other, null))
                continue;
            untried--;
            if ($"{path}" == $"{probe.Real}")
                continue;

            var shown = await other.FindObstacleAsync(admin.Who) is null ? $"{path}" : "";
            var holders = await FindHoldersAsync(other);
            await foreach (var row in holders.ListAsync())
                yield return row with
                {
                    Reason = HardLink,
                    OtherName = shown,
                };
        }

        if (untried > 0)
            yield return AccessHolder.Unknown(HardLink);
    }
}
