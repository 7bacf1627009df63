using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Lets the commit of an update open the client's next one. A mount gets such a follow-up only with its delegation, so
/// no other client competes with it, and can commit it only while its <see cref="SeriesGrant"/> is valid.
/// </summary>
internal static class FollowUpRules
{
    /// <summary>The time that a grant must have left for a follow-up, so that few are sent in vain.</summary>
    private static readonly TimeSpan MinTimeLeft = TimeSpan.FromMilliseconds(150);

    /// <summary>The time in which a mount's follow-up must be committed or renewed.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    /// <summary>Checks whether a commit is for a mount's follow-up that needs a gateway's open instead.</summary>
    public static bool IsOutdated(DirectoryState s, FstProtocol.CommitFile c, Facts facts) =>
        s.Opens.GetValueOrDefault(c.Open) is { Plan.Series: { IsFollowUp: true } grant } open
        && s.Entries.Find(open.Name) is FileEntry { File: var file }
        && !grant.IsValid(s.Self!, file, facts);

    /// <summary>Removes a mount's request for a follow-up from its commit, unless it is granted.</summary>
    public static FstProtocol.CommitFile Restrict(DirectoryState s, FstProtocol.CommitFile c, Facts facts)
    {
        if (c.Next is null || s.Opens.GetValueOrDefault(c.Open) is not { Plan.Series: { } grant } open)
            return c;

        // A fill needs an open that knows it.
        var isGranted =
            s.Entries.Find(open.Name) is FileEntry { File: { Content.Fills.IsEmpty: true, Opened: { } state } file }
            && state.IsDelegatedTo(MountIds.Of(c.Open.Op))
            && open.Plan.LeftBehind(c.Locations).IsEmpty
            && grant.IsValid(s.Self!, file, facts with { Now = facts.Now + MinTimeLeft });
        return isGranted ? c : c with { Next = null };
    }

    /// <summary>Returns the follow-up open. A mount's begins idle, so that no service waits for it.</summary>
    public static OpenRecord Create(OpenRecord open, OpenId next, ImmutableArray<FsId> locations, Facts facts)
    {
        var isOfMount = open.Plan.Series is not null;
        var plan = open.Plan with
        {
            Updates = open.Id,
            Locations = locations,
            Preserves = null,
            IsPreserved = false,
            StartsFill = false,
            Unwritten = "",
            Series = open.Plan.Series is { } grant ? grant with { IsFollowUp = true } : null,
        };
        return open with
        {
            Id = next,
            Plan = plan,
            IsIdle = isOfMount,
            Expires = facts.Now + (isOfMount ? Lifetime : facts.Settings.OpenExpiry),
        };
    }

    /// <summary>Ends the follow-up of a mount that returns its delegation.</summary>
    public static Decision EndWithDelegation(DirectoryState s, OpenStateProtocol.Hold c, Decision decision, Facts facts)
    {
        if (c.Kind is not (HoldKind.Return or HoldKind.Close))
            return decision;

        var unused = s.Opens.Values.FirstOrDefault(open =>
            open is { IsIdle: true, Plan.Series: not null } && open.File == c.File && MountIds.Of(open.Id.Op) == c.Mount
        );
        return unused is null ? decision : decision.And(new OpensEnded(c.StampAt(facts), [unused.Id]));
    }
}
