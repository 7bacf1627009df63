using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Recognizes a protected hard link: one whose file is closed to some users only by the directories of its home. A
/// copy of the file in the link's place would be open to them. The lookups run as root.
/// </summary>
internal sealed class ProtectedLinks(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>Checks a name, today or in a snapshot. A link whose home cannot be read counts as protected.</summary>
    /// <param name="file">The file that the path leads to.</param>
    public async Task<bool> ContainsAsync(EosPath path, FileRecord file)
    {
        if (file.InSnapshot?.Link is null && !SharedNames.HasRemoteLinks(file))
            return false;
        var ((real, found), end) = await LookUpInParentAsync(path);
        if (end is not null || found.Entry is not FileEntry { File: var named })
            return true;
        if ((named.IsHardLink ? await ReadLinkAsync(found.Directory, named) : named.InSnapshot?.Link) is not { } link)
            return false;
        if (link.HomeWay is not [var home, ..])
            return true;
        if (home.Id == TreeSnapshotIds.Real(found.Directory) || GivesAccess(link.Creator, file, home, found.Self))
            return false;

        // Shares and restores open the directories that both have above them, so only a team's limit the link's users.
        var way = await ReadWayAsync(real.Parent);
        var common = way.Select(one => TreeSnapshotIds.Real(one.Id))
            .Intersect(link.HomeWay.Select(one => one.Id))
            .ToHashSet();
        var limits = new List<DirectoryAccess>();
        foreach (var one in way.Where(one => TeamDirectory.Is(one) || !common.Contains(TreeSnapshotIds.Real(one.Id))))
            limits.Add(await AccessOfAsync(one));

        var hasOwnMode = PrivateEntries.HasOwnMode(home, file);
        var readers = new DirectoryAccess(file.Owner, hasOwnMode ? file.Mode : Modes.AllRead, file.Attributes);
        foreach (var directory in link.HomeWay.Where(one => !common.Contains(one.Id)))
        {
            var access = await AccessOfAsync(directory);
            if (KeepsOut(directory.Id == home.Id && !hasOwnMode ? ForReaders(access) : access, readers, limits))
                return true;
        }

        return false;
    }

    /// <summary>Checks whether a directory keeps out a reader of the file who may be able to reach the link.</summary>
    private static bool KeepsOut(DirectoryAccess directory, DirectoryAccess readers, List<DirectoryAccess> limits)
    {
        var above = new SourceAncestors([directory]);
        if (above.HasDenials)
            return true;
        return !readers.ByMode.IsWithin(above.Narrow(readers).ByMode, ModeAccess.Read)
            && !limits.Exists(limit =>
                !limit.Rules.Any(rule => rule.GrantsEntry)
                && limit.ByMode.IsWithin(directory.ByMode, Modes.OthersExecute)
            );
    }

    /// <summary>Leaves entry only to those who may read the directory, as the files of an older tree need.</summary>
    private static DirectoryAccess ForReaders(DirectoryAccess directory) =>
        directory with
        {
            Mode = directory.Mode & ((directory.Mode >> 2) | ~Modes.AllExecute),
        };

    /// <summary>Checks for a link that bypasses the home, as <see cref="HardLinkAccess"/> allows.</summary>
    private bool GivesAccess(Owner? creator, FileRecord file, DirectoryRecord home, DirectoryRecord there) =>
        creator is { } user
        && there.IsPosix()
        && (user.Uid == 0 || (user.Uid == file.Owner.Uid && !SharedFiles.Of(Session).IsOutsider(user, home, there)));

    private async Task<HardLinkOrigin> ReadLinkAsync(DirectoryId directory, FileRecord link)
    {
        var home = await SharedFiles.Of(Session).FindAsync(directory, link.Link);
        var path = home is null ? null : await Session.AscendAsync(home.Directory, []);
        var way = path is null ? [] : await ReadWayAsync(path);
        return new(HardLinkRules.CreatorOf(link), [.. way]);
    }

    /// <summary>Returns a directory and those above it, or nothing if one of them cannot be read.</summary>
    private async Task<List<DirectoryRecord>> ReadWayAsync(EosPath path)
    {
        var way = new List<DirectoryRecord>();
        for (var depth = path.Names.Length; depth >= 0; depth--)
        {
            var (place, end) = await GetCachedDirectoryAsync(path.Above(depth));
            if (end is not null)
                return [];
            way.Add(place.Record);
        }

        return way;
    }

    private async Task<DirectoryAccess> AccessOfAsync(DirectoryRecord directory) =>
        new(directory.Owner, directory.Mode, await EffectiveAsync(directory));
}
