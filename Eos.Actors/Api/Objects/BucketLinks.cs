namespace Eos.Api;

/// <summary>Decides which symbolic links in the directory of the buckets are served as buckets.</summary>
internal static class BucketLinks
{
    public const string Rule =
        "a link is a bucket only if it belongs to the owner of its target directory, or to root and has no further "
        + "links in its target; for a team, use 'eos s3 bucket add NAME --team TEAM'";

    /// <summary>Grants lend the target owner's permissions, so the link must be that owner's or root's.</summary>
    /// <param name="text">The target as the link stores it.</param>
    /// <param name="realPath">The target's path with symbolic links resolved.</param>
    public static bool IsServed(Owner link, string text, Owner target, string realPath) =>
        IsOfOwner(link, target) || (link.Uid == 0 && text.TrimEnd('/') == realPath.TrimEnd('/'));

    /// <summary>
    /// Checks for a link that may lead through further links. That of a team's bucket, which has the team's group, may
    /// not, because members can replace its target by a link.
    /// </summary>
    public static bool IsOfOwner(Owner link, Owner target) =>
        link.Uid == target.Uid && link is not { Uid: 0, Gid: not 0 };
}
