using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>share open PATH [--all]</c>, and reports to whom the entries are now open.</summary>
internal sealed class OpenToSharesOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(Admin.Word(0));
        if (end is not null)
            return end;
        var opener = new TreeOpener(Admin.Request.Head, Requester, Facts, Context)
        {
            Handling = Admin.Has("all") ? PrivateHandling.OpenAll : PrivateHandling.OpenTop,
        };
        if (await opener.RunAsync(path) is { } failed)
            return failed;
        if (opener.Error is { } error)
            return Refuse(error);

        var readers = await NameReadersAsync();
        Facts.LogAccess(PlainText.OneLine($"share open by {Requester.Name}: {path} to {readers}"));
        return new Report(Op, [], [$"success: opened {path}", $"note: open to {readers}", .. NoteOf(opener, path)]);
    }

    private async Task<string> NameReadersAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null || !MaySeeHolders(probe))
            return "everybody with whom its directory is shared, links included";

        // The shares of other users may have been inactive, and that of a subdirectory covers what was private in it.
        var widened = CurrentShares.Where(share =>
            !share.IsUpload
            && probe.PathOf(share) is null
            && (share.Owner != probe.Owner.Uid || (Admin.Has("all") && !share.Entry.IsFile))
        );
        var below = await FindWithinAsync(probe, widened);
        var others = await ListOthersAsync(probe);
        others.AddRange(await ListRecipientsAsync(below));
        return others.Count > 0 ? Summarize(others) : "nobody else until it is shared";
    }
}

/// <summary>
/// Implements <c>share close PATH</c>, which makes an entry private, and ends its shares and those of its owner below
/// it, also in the recycle bin. Those of other users become inactive if they can no longer enter. Safe to repeat.
/// </summary>
internal sealed class CloseToSharesOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        if (!MaySeeHolders(probe))
            return Refuse(Errno.NotPermitted, $"{probe.Real}: you can close only what you can share");
        if (probe.File is { } file && !PosixRules.ModeApplies(probe.Directory, file))
            return Refuse(Errno.NotSupported, $"{probe.Real}: has no permissions of its own; close its directory");
        if (Decide(EntryAction.ChangeMode, probe.Found) is { IsAllowed: false, Rule: AccessRule.Owner })
            return Refuse(
                Errno.NotPermitted,
                $"{probe.Real}: only its owner ({Admin.Users.User(probe.Owner.Uid)}) or root can close it; "
                    + "'eos share rm' ends its shares"
            );

        var chmod = new ChangeMode(Admin.Request.Head, $"{probe.Real}", PrivateModeOf(probe));
        var changed = await new OwnershipOperation(chmod, Requester, Facts).RunAsync(Context);
        if (changed is not Done)
            return changed;

        // Closing what a recipient has created takes it over.
        (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        var below = await FindWithinAsync(probe, CurrentShares);
        var ofOwner = below.Where(share => share.Owner == probe.Owner.Uid).Select(share => share.Id).ToHashSet();
        (var recycled, end) = await FindRecycledAsync(probe);
        if (end is not null)
            return end;
        ofOwner.UnionWith(recycled.Select(share => share.Id));
        var entry = EntryOf(probe.Found);
        var ended = CurrentShares.Where(IsEnded).Select(share => AccessHolder.Of(share, default, Admin.Users)).ToList();
        if (await ChangeSharesAsync(now => EndShares(now, IsEnded)) is { } failed)
            return failed;

        // This node may not have received the new configuration yet.
        var others = (await ListOthersAsync(probe)).FindAll(holder => holder.Share is null || !IsEnded(holder.Share));
        others.AddRange(await ListRecipientsAsync(below.Where(share => !IsEnded(share))));
        string[] note = others.Count > 0 ? [$"note: still open to {Summarize(others)}; see 'eos permissions who'"] : [];
        string[] endings = ended.Count > 0 ? [$"note: ended the shares with {Summarize(ended)}"] : [];
        return new Report(Op, [], [$"success: closed {probe.Real}", .. endings, .. note]);

        bool IsEnded(Share share) => share.Entry == entry || ofOwner.Contains(share.Id);
    }

    /// <summary>Returns the owner's shares of what was deleted at or below the entry's path.</summary>
    private async Task<Result<List<Share>>> FindRecycledAsync(AccessProbe probe)
    {
        var deleted = new List<Share>();
        foreach (var share in CurrentShares.Where(share => share.Owner == probe.Owner.Uid))
        {
            if (await FindStateAsync(share) is { Path: null })
                deleted.Add(share);
            Context.NoteProgress();
        }

        var walk = new RecycledShares($"{probe.Real}", deleted, Facts, Context);
        if (deleted.Count > 0 && await walk.RunAsync() is { Why: not Errno.NoEntry } failed)
            return failed with { Op = Op };
        return walk.Found;
    }

    private static uint PrivateModeOf(AccessProbe probe)
    {
        if (probe.File is { } file)
            return file.Mode & Modes.OwnerBits;
        var mode = probe.Directory.Mode;
        var inheritance = (mode & Permission.Inherit) == 0 ? OwnershipRules.NoInheritance : 0;
        return (mode & (Modes.OwnerBits | Permission.Sticky)) | inheritance;
    }

    private Revision EndShares(InstanceState instance, Func<Share, bool> isEnded)
    {
        var shares = ShareTable.Of(instance).All.Where(isEnded).ToList();
        var logged = Revision.None with { Note = ShareLog.Describe("rm", shares, Requester, Admin.Users) };
        return shares.Count == 0 ? Revision.None : ShareRemoval.AddTo(logged, shares, instance, Facts);
    }
}
