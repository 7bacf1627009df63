using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>
/// Decides who owns a bucket. A team's bucket is a directory of root and the team in the team's directory, and root
/// links it into the directory of the buckets. Ownership follows membership, so nothing changes when a member leaves.
/// </summary>
internal static class TeamBuckets
{
    /// <summary>The attribute that marks a team's bucket. Its folders inherit it.</summary>
    public const string Key = "sys.bucket.team";

    /// <summary>The uid of grantees and lifecycle rules in a team's bucket. It has only the team's rights.</summary>
    public const uint GuestUid = int.MaxValue - 1;

    /// <summary>The distance between a team's gid and the uid of its keys. No user can get such a uid.</summary>
    public const uint KeyUidOffset = 1 << 30;

    public static bool IsOfTeam(this DirectoryRecord bucket) =>
        bucket.Owner.Uid == 0 && bucket.Attributes.ContainsKey(Key);

    /// <summary>Checks whether a user is the bucket's owner or a member of the team that owns it.</summary>
    public static bool IsOwnedBy(this DirectoryRecord bucket, uint uid, ImmutableArray<uint> gids) =>
        uid == bucket.Owner.Uid || (bucket.IsOfTeam() && gids.Contains(bucket.Owner.Gid));

    /// <summary>Returns the ids whose permissions a grant lends. Members must not be able to lend root's.</summary>
    public static Owner LenderOf(DirectoryRecord bucket) =>
        bucket.IsOfTeam() ? bucket.Owner with { Uid = GuestUid } : bucket.Owner;
}
