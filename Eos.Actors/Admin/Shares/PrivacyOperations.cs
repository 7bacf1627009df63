using System.Collections.Immutable;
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
        var below = await FindAllWithinAsync(probe, share =>
            !share.IsUpload
            && probe.PathOf(share) is null
            && (share.Owner != probe.Owner.Uid || (Admin.Has("all") && !share.Entry.IsFile))
        );
        var others = await ListOthersAsync(probe);
        others.AddRange(await ListRecipientsAsync(below));
        return others.Count > 0 ? Summarize(others) : "nobody else until it is shared";
    }
}

/// <summary>
/// Implements <c>share close PATH</c>, which makes an entry private. It ends the entry's shares, the grants in its
/// owner's ACLs, and the owner's shares and tokens at or below it, also in the recycle bin. Those of other users become
/// inactive if they can no longer enter. Safe to repeat.
/// </summary>
internal sealed class CloseToSharesOperation(AdminFacts admin, OperationFacts facts) : ClosingOperation(admin, facts)
{
    /// <summary>The max number of a user's revocations after a close, since every node holds them in memory.</summary>
    public const int MaxRevoked = 10_000;

    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        if (!MaySeeHolders(probe))
            return Refuse(Errno.NotPermitted, $"{probe.Real}: you can close only what you can share");
        if (!HasOwnPermissions(probe))
            return Refuse(Errno.NotSupported, $"{probe.Real}: has no permissions of its own; close its directory");
        if (
            Decide(EntryAction.ChangeMode, probe.Found) is { IsAllowed: false, Rule: AccessRule.Owner }
            && await TakeOverAsync(probe) is { } denied
        )
            return denied;

        var chmod = new ChangeMode(Admin.Request.Head, $"{probe.Real}", ClosedModeOf(probe));
        var changed = await new OwnershipOperation(chmod, Requester, Facts).RunAsync(Context);
        if (changed is not Done)
            return changed;

        // Closing what a recipient has created takes it over.
        (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;

        // A node of the previous release does not mark a file in a chmod.
        return probe.File is { } file && !PosixRules.ModeApplies(probe.Directory, file)
            ? Refuse(Errno.NotSupported, $"{probe.Real}: still follows its directory; upgrade all nodes and try again")
            : await EndAccessAsync(probe);
    }

    /// <summary>Makes the caller the owner of what a removed user has left to a team. Returns any error.</summary>
    private async Task<IFinal?> TakeOverAsync(AccessProbe probe)
    {
        if (!MayTakeOver(probe))
            return Refuse(
                Errno.NotPermitted,
                $"{probe.Real}: only its owner ({Admin.Users.DisplayName(probe.Owner.Uid)}) or root can close it; "
                    + "'eos share rm' ends its shares"
            );

        var id = probe.Directory.Id;
        var reply = await Facts.OwnIds.UseAsync(Caller.Root, call =>
            AskAsync(new DirectoryProtocol.ChangeOwner(id, call, "", Requester.Uid, null))
        );
        Facts.Cache.Forget(id);
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, probe.Real);
    }

    private async Task<IFinal> EndAccessAsync(AccessProbe probe)
    {
        var acls = ClosedAclsOf(probe);
        if (await StoreAclsAsync(probe, acls) is { } refused)
            return refused;

        var ofOwner = (await FindWithinAsync(probe, SharesOfOwner(probe))).Select(share => share.Id).ToHashSet();
        var (recycled, end) = await FindRecycledAsync(probe);
        if (end is not null)
            return end;
        (var tokens, end) = await FindTokensAsync(probe);
        if (end is not null)
            return end;

        ofOwner.UnionWith(recycled.Select(share => share.Id));
        var entry = EntryOf(probe.Found);
        var ended = FindEnded(Shares)
            .Where(share => !share.HasExpired(Facts.Now))
            .Select(share => AccessHolder.Of(share, default, Admin.Users))
            .ToList();
        var revoked = ChooseRevoked(probe, tokens);
        if (
            await ChangeSharesAsync(now => Revoke(EndShares(now, FindEnded(ShareTable.Of(now))), revoked)) is { } failed
        )
            return failed;

        if (tokens.Count(token => IsRevocable(token, probe)) - revoked.Count is > 0 and var left)
            return Refuse(
                Errno.QuotaExceeded,
                $"{probe.Real}: is private, but {left} tokens still open it, because their user has reached the limit "
                    + $"of {MaxRevoked} revocations; end them with 'eos user revoke --all'"
            );

        // This node may not have received the new configuration yet.
        var others = (await ListOthersAsync(probe)).FindAll(holder => holder.Share is null || !IsEnded(holder.Share));
        var below = await FindAllWithinAsync(probe, share => !IsEnded(share));
        others.AddRange(await ListRecipientsAsync(below));
        List<string> lines = [$"success: closed {probe.Real}"];
        if (ended.Count > 0)
            lines.Add($"note: ended the shares with {Summarize(ended)}");
        if (!acls.IsEmpty)
            lines.Add("note: ended what its owner's ACL granted to others");
        if (revoked.Count > 0)
            lines.Add($"note: revoked {Summarize(revoked.Select(token => token.Id))}");
        if (others.Count > 0)
            lines.Add($"note: still open to {Summarize(others)}; see 'eos permissions who'");
        return new Report(Op, [], [.. lines, .. DescribeRemaining(probe, [.. tokens.Except(revoked)])]);

        bool IsEnded(Share share) => share.Entry == entry || ofOwner.Contains(share.Id);

        List<Share> FindEnded(ShareTable table) =>
            [
                .. table
                    .OfEntry(entry)
                    .Union(table.OwnedBy(probe.Owner.Uid).Where(IsEnded))
                    .OrderBy(share => share.Id, StringComparer.Ordinal),
            ];
    }

    private IEnumerable<Share> SharesOfOwner(AccessProbe probe) =>
        Shares.OwnedBy(probe.Owner.Uid).Where(share => !share.HasExpired(Facts.Now));

    /// <summary>Acts as root, because whoever could change the mode may narrow the ACLs too.</summary>
    private async Task<IFinal?> StoreAclsAsync(AccessProbe probe, ImmutableSortedDictionary<string, string> acls)
    {
        if (acls.IsEmpty)
            return null;
        var (directory, name) = (probe.Directory.Id, (probe.Found as FoundFile)?.Entry.Name ?? "");
        var empty = acls.Keys.Where(key => acls[key].Length == 0).ToImmutableArray();
        var reply = await Facts.OwnIds.UseAsync(Caller.Root, call =>
            AskAsync(new DirectoryProtocol.SetAttributes(directory, call, name, acls.RemoveRange(empty), empty, false))
        );
        Facts.Cache.Forget(directory);
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, probe.Real);
    }

    /// <summary>Returns the tokens that are only for the entry, as far as their users' limits allow.</summary>
    private List<CoveringToken> ChooseRevoked(AccessProbe probe, List<CoveringToken> tokens)
    {
        var earlier = CredentialTable.Of(Facts.Instance()).RevokedIds;
        return
        [
            .. tokens
                .Where(token => IsRevocable(token, probe))
                .GroupBy(token => token.Uid)
                .SelectMany(ofUser => ofUser.Take(MaxRevoked - earlier[ofUser.Key].Count())),
        ];
    }

    private bool IsRevocable(CoveringToken token, AccessProbe probe) => !token.CoversMore && IsOwn(token, probe);

    private IEnumerable<string> DescribeRemaining(AccessProbe probe, List<CoveringToken> tokens)
    {
        var own = tokens.Where(token => IsOwn(token, probe)).Select(token => token.Id).ToList();
        if (own.Count > 0)
            yield return $"note: these tokens may still give access: {Summarize(own)}; "
                + "see 'eos user credentials' and 'eos user revoke'";
        if (tokens.Count > own.Count)
            yield return "note: a token that root has issued may still give access; ask an administrator";
    }

    /// <summary>Returns the owner's shares of what was deleted at or below the entry's path.</summary>
    private async Task<Result<List<Share>>> FindRecycledAsync(AccessProbe probe)
    {
        var deleted = new List<Share>();
        foreach (var share in SharesOfOwner(probe))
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

    private Revision EndShares(InstanceState instance, List<Share> shares)
    {
        var logged = Revision.None with { Note = ShareLog.Describe("rm", shares, Requester, Admin.Users) };
        return shares.Count == 0 ? Revision.None : ShareRemoval.AddTo(logged, shares, instance, Facts);
    }

    private Revision Revoke(Revision revision, List<CoveringToken> tokens)
    {
        if (tokens.Count == 0)
            return revision;
        var note = $"revoke {Summarize(tokens.Select(token => token.Id))} by {Requester.Name}";
        revision = revision with { Note = revision.Note.Length > 0 ? $"{revision.Note}; {note}" : note };
        return tokens.Aggregate(revision, (all, token) => all.And(Lineage.RevokedSection, token.Id, $"{token.Uid}"));
    }
}
