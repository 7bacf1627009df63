using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Specifies how a share reaches a directory. New values may only be appended.</summary>
internal enum ShareReach
{
    /// <summary>The directory itself is shared.</summary>
    Top = 0,

    /// <summary>The directory is below a shared one. The share opens it unless it is private.</summary>
    Below = 1,

    /// <summary>The directory is below a private one in a share, so the share opens nothing in it.</summary>
    BelowPrivate = 2,

    /// <summary>One file in the directory is shared.</summary>
    File = 3,

    /// <summary>One subdirectory is shared, or leads to a shared entry.</summary>
    Way = 4,
}

/// <summary>A share as it applies to one directory.</summary>
/// <param name="Share">The share's id.</param>
/// <param name="Owner">The user who shares, whose own rights limit the share.</param>
[Wire("share-grant")]
internal sealed partial record ShareGrant(
    [Field(1)] string Share,
    [Field(2)] TokenIssuer Owner,
    [Field(3)] bool IsWritable,
    [Field(4)] ShareReach Reach
)
{
    /// <summary>The file's share id for <see cref="ShareReach.File"/>, or the subdirectory's id for a way.</summary>
    [Field(5)]
    public ulong Entry { get; init; }

    public bool IsForTree => Reach is not (ShareReach.File or ShareReach.Way);

    public bool Opens(DirectoryRecord directory) =>
        Reach == ShareReach.Below ? !PrivateEntries.IsPrivate(directory) : Reach != ShareReach.BelowPrivate;
}

/// <summary>
/// The shares that apply to a caller in one directory. A gateway finds them while it resolves a path, because a
/// directory does not know its ancestors.
/// </summary>
/// <param name="IsExclusive">
/// Whether the caller has reached the directory only through a share. The caller's own permissions then count only
/// within the grants, so that open modes beside or in a share give nothing more.
/// </param>
[Wire("share-scope")]
internal sealed partial record ShareScope(
    [Field(1)] DirectoryId Directory,
    [Field(2)] ImmutableArray<ShareGrant> Grants,
    [Field(3)] bool IsExclusive
)
{
    public bool IsEmpty => Grants.IsEmpty && !IsExclusive;

    /// <summary>Returns the scope of a subdirectory.</summary>
    /// <param name="directory">The record of this scope's directory.</param>
    public ShareScope Below(DirectoryRecord directory, DirectoryId child) =>
        this with
        {
            Directory = child,
            Grants =
            [
                .. from grant in Grants
                where grant.IsForTree
                select grant with
                {
                    Reach = grant.Opens(directory) ? ShareReach.Below : ShareReach.BelowPrivate,
                },
            ],
        };

    /// <summary>Checks whether one share covers both directories.</summary>
    public bool Overlaps(ShareScope? other) =>
        Grants.Any(grant =>
            grant.IsForTree && other?.Grants.Any(one => one.IsForTree && one.Share == grant.Share) == true
        );
}
