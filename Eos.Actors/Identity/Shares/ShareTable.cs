using System.Collections.Frozen;
using System.Globalization;
using System.Runtime.CompilerServices;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The shares in one version of the instance configuration. Immutable.</summary>
internal sealed class ShareTable
{
    public const string Section = InstanceState.AccountPrefix + "share",
        EndedSection = InstanceState.AccountPrefix + "ended-share",
        LeftSection = InstanceState.AccountPrefix + "left-share";

    /// <summary>The max number of shares, which every node holds in memory, and the max for one owner.</summary>
    public const int MaxShares = 10_000,
        MaxPerOwner = 1_000;

    private static readonly ConditionalWeakTable<InstanceState, ShareTable> Parsed = [];

    private readonly FrozenDictionary<string, Share> _byId;
    private readonly ILookup<(ShareKind, uint), Share> _byRecipient;

    private ShareTable(InstanceState instance)
    {
        _byId = instance.Section(Section).Select(Share.Parse).ToFrozenDictionary(share => share.Id);
        _byRecipient = _byId.Values.ToLookup(share => (share.Kind, share.With));
        Ended = [.. instance.Section(EndedSection).Select(Share.Parse)];
        LeftBy = instance
            .Section(LeftSection)
            .SelectMany(row => row.Value.Split(' '), (row, uid) => (row.Key, Uid: uid))
            .ToLookup(one => one.Key, one => uint.Parse(one.Uid, CultureInfo.InvariantCulture));
    }

    public bool IsEmpty => _byId.Count == 0;

    /// <summary>All shares, including expired ones.</summary>
    public IReadOnlyList<Share> All => _byId.Values;

    /// <summary>Removed shares, with their end as the expiry time. They give no access; restores list them.</summary>
    public IReadOnlyList<Share> Ended { get; }

    /// <summary>The uids of the members who have left a share with their team, by the share's id.</summary>
    public ILookup<string, uint> LeftBy { get; }

    public static ShareTable Of(InstanceState instance) => Parsed.GetValue(instance, state => new(state));

    /// <summary>Returns a share, or null if it does not exist or has expired.</summary>
    public Share? Find(string id, Instant now) =>
        _byId.GetValueOrDefault(id) is { } share && !share.HasExpired(now) ? share : null;

    /// <summary>Returns the time until the next share expires, or null if none will.</summary>
    public TimeSpan? TimeToNextExpiry(Instant now) =>
        All.Where(share => share.Expires > now.Seconds).Min(share => (long?)share.Expires) is { } next
            ? DateTimeOffset.FromUnixTimeSeconds(next) - now.ToDateTimeOffset()
            : null;

    /// <summary>Returns the current shares of other users with a caller. Tokens and S3 keys receive none.</summary>
    public List<Share> With(VirtualIdentity who, Instant now)
    {
        if (who.Link is { } link)
            return Find(link, now) is { IsUpload: false } linked ? [linked] : [];
        if (who.IsRoot || who.Caller.Token is not null || who.Proof == Proof.AccessKey)
            return [];
        return
        [
            .. _byRecipient[(ShareKind.User, who.Uid)]
                .Concat(who.Gids.SelectMany(gid => _byRecipient[(ShareKind.Team, gid)]))
                .Where(share => share.Owner != who.Uid && !share.HasExpired(now))
                .Where(share => !LeftBy[share.Id].Contains(who.Uid)),
        ];
    }
}
