using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The shares in the instance configuration. Immutable.</summary>
internal sealed class ShareTable
{
    public const string Section = AccountSections.Share,
        EndedSection = AccountSections.EndedShare,
        LeftSection = AccountSections.LeftShare;

    /// <summary>The max number of shares, which every node holds in memory, and the max for one owner.</summary>
    public const int MaxShares = 200_000,
        MaxPerOwner = 1_000;

    private static readonly ImmutableSortedDictionary<string, Share> NoShares = ImmutableSortedDictionary.Create<
        string,
        Share
    >(StringComparer.Ordinal);

    private static readonly InstanceIndex<ShareTable> Index = new(new(), (table, edit) => table.Apply(edit));

    // Only Apply assigns these fields, in a new copy.
    private ImmutableSortedDictionary<string, Share> _byId = NoShares,
        _ended = NoShares;
    private RowLookup<(ShareKind, uint), string> _byRecipient = RowLookup<(ShareKind, uint), string>.Empty;
    private RowLookup<(bool, ulong), string> _byEntry = RowLookup<(bool, ulong), string>.Empty;
    private RowLookup<uint, string> _byOwner = RowLookup<uint, string>.Empty;
    private RowLookup<string, string> _byPath = RowLookup<string, string>.Empty;
    private RowLookup<long, string> _byExpiry = RowLookup<long, string>.Empty;

    /// <summary>The removed users, and those of them who still own shares.</summary>
    private ImmutableHashSet<uint> _removedUsers = [],
        _removedOwners = [];

    private ShareTable() { }

    public bool IsEmpty => _byId.IsEmpty;

    public int Count => _byId.Count;

    /// <summary>All shares, including expired ones, sorted by id.</summary>
    public IEnumerable<Share> All => _byId.Values;

    /// <summary>Removed shares, with their end as the expiry time. They give no access; restores list them.</summary>
    public IEnumerable<Share> Ended => _ended.Values;

    /// <summary>The uids of the members who have left a share with their team, by the share's id.</summary>
    public RowLookup<string, uint> LeftBy { get; private set; } = RowLookup<string, uint>.Empty;

    public static ShareTable Of(InstanceState instance) => Index.Of(instance);

    /// <summary>Parses a value of <see cref="LeftSection"/>.</summary>
    public static IEnumerable<uint> ParseLeft(string? row) =>
        row?.Split(' ').Select(uid => uint.Parse(uid, CultureInfo.InvariantCulture)) ?? [];

    /// <summary>Returns a share even if it has expired, or null if it does not exist.</summary>
    public Share? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns a share, or null if it does not exist or has expired.</summary>
    public Share? Find(string id, Instant now) => Find(id) is { } share && !share.HasExpired(now) ? share : null;

    /// <summary>Returns a user's shares, including expired ones, sorted by id.</summary>
    public IEnumerable<Share> OwnedBy(uint uid) => SharesIn(_byOwner[uid]);

    /// <summary>Returns the shares with a user or team, including expired ones, sorted by id.</summary>
    public IEnumerable<Share> ReceivedBy(ShareKind kind, uint id) => SharesIn(_byRecipient[(kind, id)]);

    /// <summary>Returns the shares of an entry, including expired ones, sorted by id.</summary>
    public IEnumerable<Share> OfEntry(SharedEntry? entry) =>
        entry is { } known ? SharesIn(_byEntry[(known.IsFile, known.Id)]) : [];

    /// <summary>Returns the shares from a path on, including expired ones, sorted by path and id.</summary>
    public IEnumerable<Share> FromPath(string path) => SharesIn(_byPath.From(path).Select(pair => pair.Id));

    /// <summary>Returns the shares that expire after a time, the earliest first.</summary>
    public IEnumerable<Share> ExpiringAfter(Instant time) =>
        SharesIn(_byExpiry.From(time.Seconds + 1L).Select(pair => pair.Id));

    /// <summary>Returns the shares that have expired or whose owner was removed.</summary>
    public IEnumerable<Share> Obsolete(Instant now) =>
        SharesIn(_byExpiry.UpTo(now.Seconds).Union(_removedOwners.SelectMany(uid => _byOwner[uid])));

    /// <summary>Returns the current shares of other users with a caller. Tokens and S3 keys receive none.</summary>
    public List<Share> With(VirtualIdentity who, Instant now)
    {
        if (who.Link is { } link)
            return Find(link, now) is { IsUpload: false } linked ? [linked] : [];
        if (who.IsRoot || who.Caller.Token is not null || who.Proof == Proof.AccessKey)
            return [];
        return
        [
            .. ReceivedBy(ShareKind.User, who.Uid)
                .Concat(who.Gids.SelectMany(gid => ReceivedBy(ShareKind.Team, gid)))
                .Where(share => share.Owner != who.Uid && !share.HasExpired(now))
                .Where(share => !LeftBy[share.Id].Contains(who.Uid)),
        ];
    }

    private IEnumerable<Share> SharesIn(IEnumerable<string> ids) => ids.Select(id => _byId[id]);

    private ShareTable Apply(RowEdit edit)
    {
        if (edit.Section is not (Section or EndedSection or LeftSection or AccountSections.User))
            return this;

        var (next, id) = ((ShareTable)MemberwiseClone(), edit.Key);
        foreach (var (row, isPresent) in edit.Steps)
            if (edit.Section == Section)
                next.Set(Share.Parse(new(id, row)), isPresent);
            else if (edit.Section == EndedSection)
                next._ended = isPresent ? next._ended.SetItem(id, Share.Parse(new(id, row))) : next._ended.Remove(id);
            else if (edit.Section == LeftSection)
                next.LeftBy = ParseLeft(row).Aggregate(next.LeftBy, (all, uid) => all.Set(id, uid, isPresent));
            else if (AccountTable.ParseUser(row) is { IsRemoved: true } user)
                next.SetRemoved(user.Uid, isPresent);
        return next;
    }

    private void Set(Share share, bool isPresent)
    {
        _byId = isPresent ? _byId.SetItem(share.Id, share) : _byId.Remove(share.Id);
        _byRecipient = _byRecipient.Set((share.Kind, share.With), share.Id, isPresent);
        _byEntry = _byEntry.Set((share.Entry.IsFile, share.Entry.Id), share.Id, isPresent);
        _byOwner = _byOwner.Set(share.Owner, share.Id, isPresent);
        _byPath = _byPath.Set(share.Path, share.Id, isPresent);
        _byExpiry = _byExpiry.Set(share.Expires, share.Id, isPresent && share.Expires > 0);
        UpdateRemovedOwner(share.Owner);
    }

    private void SetRemoved(uint uid, bool isRemoved)
    {
        _removedUsers = isRemoved ? _removedUsers.Add(uid) : _removedUsers.Remove(uid);
        UpdateRemovedOwner(uid);
    }

    private void UpdateRemovedOwner(uint uid) =>
        _removedOwners =
            _removedUsers.Contains(uid) && _byOwner[uid].Any() ? _removedOwners.Add(uid) : _removedOwners.Remove(uid);
}
