using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>preview link PATH</c>, which says whether a new link would publish what outsiders upload. With the
/// option <c>upload</c>, the new link is the upload link, and otherwise the one that publishes.
/// </summary>
internal sealed class LinkPreviewOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        if (!MaySeeHolders(probe))
            return RefuseToList(probe);

        var warning = await (Admin.Has("upload") ? DescribeReadersAsync(probe) : DescribeUploadsAsync(probe));
        string[] lines = warning is null ? [] : [warning];
        return new Report(Op, [PreviewRecord.Of(lines, isHarmful: warning is not null)], [.. lines]);
    }

    private async Task<string?> DescribeReadersAsync(AccessProbe probe)
    {
        var readers = await ListOthersAsync(probe);
        readers.RemoveAll(reader => reader.Kind is not (HolderKind.Anonymous or HolderKind.Link));
        return readers.Count > 0
            ? $"this directory is public, so {Summarize(readers)} can read the files that are uploaded to it"
            : null;
    }

    private async Task<string?> DescribeUploadsAsync(AccessProbe probe)
    {
        if (!Shares.All.Any(share => share.IsUpload))
            return null;

        var published = new List<string>();
        foreach (var share in await FindAllWithinAsync(probe, one => one.IsUpload))
        {
            var path = (await FindStateAsync(share)).Path;
            if (path is not null && await IsOpenBelowAsync(probe, path))
                published.Add(path.Name);
        }

        return published.Count > 0
            ? $"anyone with this link can also read the files that arrive by an upload link in {Summarize(published)}"
            : null;
    }

    /// <summary>Checks that no private directory lies between the shared directory and one below it.</summary>
    private async Task<bool> IsOpenBelowAsync(AccessProbe top, EosPath path)
    {
        for (var depth = top.Real.Names.Length + 1; depth <= path.Names.Length; depth++)
        {
            var (place, end) = await GetCachedDirectoryAsync(path.Above(depth));
            if (end is not null || PrivateEntries.IsPrivate(place.Record))
                return false;
        }

        return true;
    }
}
