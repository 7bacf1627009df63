using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The checks of a share's recipient that need more than the one directory which handles a request.</summary>
internal sealed class RecipientChecks(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    /// <summary>
    /// Returns EXDEV if a recipient would move an entry out of a share. Programs then copy and delete it, so that the
    /// copy is the recipient's and the owner can restore the original.
    /// </summary>
    public static Refusal? CheckBoundary(
        DirectorySession session,
        EosPath source,
        DirectoryProtocol.Found found,
        DirectoryRecord target
    )
    {
        var caller = session.Caller;
        if (caller.ShareIn(found.Directory) is not { } scope || scope.Overlaps(caller.ShareIn(target.Id)))
            return null;

        var alone = caller with { Shares = [] };
        if (
            !scope.IsExclusive
            && session.Facts.AuthorizeWithoutPath(alone, EntryAction.MoveOut, found.Self, found.Entry) is null
        )
            return null;
        return new(Errno.CrossDevice, $"{source}: cannot be moved out of a share; copy it instead")
        {
            Reason = ErrorReason.ShareBoundary,
        };
    }

    /// <summary>Returns an error if a move takes a private directory, or exceeds the quota of a share.</summary>
    public async Task<Refusal?> CheckMoveAsync(EosPath source, EosPath target)
    {
        var (moved, _) = await StatEntryAsync(source);
        var (origin, _) = await GetCachedDirectoryAsync(source.Parent);
        if (moved is null || origin is null)
            return new(Errno.NoEntry, $"{source}: no such file or directory");
        if (
            moved is FoundDirectory { Record: var tree }
            && tree.Owner.Uid != Caller.Uid
            && NeedsShareIn(origin.Record)
            && Authorize(EntryAction.Enter, source, tree) is not null
        )
            return new(Errno.NotPermitted, $"{source}: is not shared with you for writing");

        var (to, _) = await GetEffectiveDirectoryAsync(target.Parent);
        if (to is null || to.DeepestQuotaNode == origin.DeepestQuotaNode || !NeedsShareIn(to.Record))
            return null;

        var choice = LayoutPolicy.FindSpace(Facts.QuestionOf(to.Record.Attributes)).Choice;
        var volume = moved is FoundFile file
            ? Usage.Measure(file.Record).Physical
            : choice.Layout.PhysicalOf(((FoundDirectory)moved).Tree.Bytes);
        var files = (moved as FoundDirectory)?.Tree.Files ?? 1;
        var (exceeded, _) = await Quota.AskQuotaAsync(
            to,
            choice.Space,
            volume,
            target.Name,
            replaces: true,
            files: files
        );
        return exceeded?.At(target);
    }

    /// <summary>Checks whether a share lets the caller write in the nearest existing directory above a path.</summary>
    public async Task<bool> IsInWritableShareAsync(string removed)
    {
        for (var path = EosPath.ParseUnchecked(removed).Parent; !path.IsRoot; path = path.Parent)
        {
            var (place, end) = await GetCachedDirectoryAsync(path);
            if (end is Refused { Why: Errno.NoEntry })
                continue;
            return end is null
                && place is { Links: 0, Shares.Scope.Grants: var grants }
                && grants.Any(grant => grant is { IsWritable: true, IsForTree: true } && grant.Opens(place.Record));
        }

        return false;
    }

    /// <summary>Checks whether the caller can reach and enter a directory, with or without a share.</summary>
    public async Task<bool> MayEnterAsync(EosPath path)
    {
        var (place, end) = await GetCachedDirectoryAsync(path);
        return end is null && Authorize(EntryAction.Enter, place.Path, place.Record) is null;
    }

    private bool NeedsShareIn(DirectoryRecord directory)
    {
        if (Caller.ShareIn(directory.Id) is not { } scope)
            return false;
        var alone = Caller with { Shares = [] };
        return scope.IsExclusive || Facts.AuthorizeWithoutPath(alone, EntryAction.MoveIn, directory) is not null;
    }
}
