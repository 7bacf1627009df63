using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Asks for quota before something is written.</summary>
public partial class DirectoryClient
{
    /// <summary>
    /// Asks the deepest quota node above a directory whether who owns new files there may have one more of so many
    /// bytes (on disks). Not asked for root, where there is no node, and where quota is off for the space.
    /// </summary>
    /// <param name="name">Of what is written. Who is at the limit is asked what of it counts already: an earlier try,
    ///     or what it replaces.</param>
    /// <param name="replaces">What stands there under that name goes.</param>
    /// <returns>Why not: EDQUOT; and what the limits of volume leave, if there are any.</returns>
    protected async Task<(Refusal? Exceeded, ulong? Left)> AskQuotaAsync(
        KnownPlace place,
        string space,
        ulong volume,
        string name,
        bool replaces
    )
    {
        if (Who.Uid == 0 || place.DeepestQuotaNode is not { } node || !facts.View().Configuration.IsOn(space, "quota"))
            return (null, null);
        var owner = OwnershipRules.OwnerOfNew(Caller, place.Record);
        var reply = await AskAsync(MayHave(default));
        if (reply is QuotaProtocol.QuotaSaid { Refusal.Length: > 0 })
        {
            var share = await AskAsync(
                new QuotaProtocol.AskShare(place.Directory, facts.NewOp(), name, owner, Op, replaces)
            );
            if (share is QuotaProtocol.ShareSaid { Share: var counted } && counted != default)
                reply = await AskAsync(MayHave(counted));
        }
        if (reply is not QuotaProtocol.QuotaSaid said)
            return (null, null);
        return said.Refusal.Length > 0 ? (new Refusal(Errno.QuotaExceeded, said.Refusal), null) : (null, said.Left);

        QuotaProtocol.AskQuota MayHave(Usage counted) => new(node, facts.NewOp(), owner, volume, 1, counted);
    }

    /// <summary>By how many bytes on disks the files of an owner may grow; null: by any number.</summary>
    private protected async Task<ulong?> AskVolumeLeftAsync(KnownPlace place, string space, Owner owner)
    {
        if (
            owner.Uid == 0
            || place.DeepestQuotaNode is not { } node
            || !facts.View().Configuration.IsOn(space, "quota")
        )
            return null;
        var reply = await AskAsync(new QuotaProtocol.AskQuota(node, facts.NewOp(), owner, 0, 0, default));
        return reply is QuotaProtocol.QuotaSaid said ? (said.Refusal.Length > 0 ? 0 : said.Left) : null;
    }
}
