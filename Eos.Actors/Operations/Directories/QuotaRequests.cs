using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Asks for quota before something is written.</summary>
internal sealed class QuotaRequests(DirectorySession session)
{
    /// <summary>
    /// Asks the deepest quota node above a directory whether who owns new files there may have one more of so many
    /// bytes (on disks). Not asked for root, where there is no node, and where quota is off for the space.
    /// </summary>
    /// <param name="name">Of what is written. Who is at the limit is asked what of it counts already: an earlier try,
    ///     or what it replaces.</param>
    /// <param name="replaces">What stands there under that name goes.</param>
    /// <param name="credit">What else goes when the file is stored.</param>
    /// <returns>Why not: EDQUOT; and what the limits of volume leave, if there are any.</returns>
    public async Task<(Refusal? Exceeded, ulong? Left)> AskQuotaAsync(
        KnownPlace place,
        string space,
        ulong volume,
        string name,
        bool replaces,
        Usage credit = default
    )
    {
        if (session.Who.Uid == 0 || FindNode(place, space) is not { } node)
            return (null, null);
        var owner = OwnershipRules.OwnerOfNew(session.Caller, place.Record);
        var reply = await session.AskAsync(MayHave(default));
        if (reply is QuotaProtocol.QuotaSaid { Refusal.Length: > 0 })
        {
            var share = await session.AskAsync(
                new QuotaProtocol.AskShare(place.Directory, session.Facts.NewOp(), name, owner, session.Op, replaces)
            );
            if (share is QuotaProtocol.ShareSaid { Share: var counted } && counted != default)
                reply = await session.AskAsync(MayHave(counted));
        }
        if (reply is not QuotaProtocol.QuotaSaid said)
            return (null, null);
        return said.Refusal.Length > 0 ? (new Refusal(Errno.QuotaExceeded, said.Refusal), null) : (null, said.Left);

        QuotaProtocol.AskQuota MayHave(Usage counted) =>
            new(node, session.Facts.NewOp(), owner, volume, 1, counted + credit) { AllowsUnlimited = !IsOn(space) };
    }

    /// <summary>By how many bytes on disks the files of an owner may grow; null: by any number.</summary>
    public async Task<ulong?> AskVolumeLeftAsync(KnownPlace place, string space, Owner owner)
    {
        if (owner.Uid == 0 || FindNode(place, space) is not { } node)
            return null;
        var reply = await session.AskAsync(
            new QuotaProtocol.AskQuota(node, session.Facts.NewOp(), owner, 0, 0, default)
            {
                AllowsUnlimited = !IsOn(space),
            }
        );
        return reply is QuotaProtocol.QuotaSaid said ? (said.Refusal.Length > 0 ? 0 : said.Left) : null;
    }

    /// <summary>The quota node whose limits hold in a directory. Null: none does.</summary>
    public DirectoryId? FindNode(KnownPlace place, string space) =>
        place.DeepestQuotaNode is { } node && (place.IsQuotaEnforced || IsOn(space)) ? node : null;

    /// <summary>Whether the space enforces quota, so that nobody writes below a node without a limit.</summary>
    public bool IsOn(string space) => session.Facts.View().Configuration.IsOn(space, "quota");
}
