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

/// <summary>Checks quota before a write.</summary>
internal sealed class QuotaRequests(DirectorySession session)
{
    /// <summary>
    /// Asks the nearest quota node whether the owner of new files in a directory may add a file of this physical size.
    /// Skipped for root, without a node, or if quota is off for the space.
    /// </summary>
    /// <param name="name">The file's name, to credit an earlier attempt or the replaced file at the limit.</param>
    /// <param name="replaces">Whether an existing file of that name is removed.</param>
    /// <param name="credit">Other usage that is freed when the file is stored.</param>
    /// <returns>EDQUOT if the quota is exceeded; otherwise the remaining volume, if it is limited.</returns>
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

    /// <summary>Returns the physical bytes that an owner may still use, or null if there is no limit.</summary>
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

    /// <summary>Returns the quota node whose limits apply in a directory, or null.</summary>
    public DirectoryId? FindNode(KnownPlace place, string space) =>
        place.DeepestQuotaNode is { } node && (place.IsQuotaEnforced || IsOn(space)) ? node : null;

    /// <summary>Checks whether the space enforces quota, so that writing below a quota node requires a limit.</summary>
    public bool IsOn(string space) => session.Facts.View().Configuration.IsOn(space, "quota");
}
