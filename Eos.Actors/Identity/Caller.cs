using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// Holds the parts of a caller's identity that determine permissions. A gateway passes it to directories with every
/// request.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Caller(uint Uid, uint Gid)
{
    /// <summary>The uid of the administrator. Members of <see cref="AdminGroup"/> are administrators too.</summary>
    public const uint AdminUser = 3;
    public const uint AdminGroup = 4;

    /// <summary>The uid that may read everything, which EOS's own services use.</summary>
    public const uint DaemonUser = 2;

    public static readonly Caller Root = new(0, 0);

    /// <summary>The supplementary groups, in addition to <see cref="Gid"/>.</summary>
    public ImmutableArray<uint> Gids { get; init; } = [];

    /// <summary>Whether the caller may act as other users. Never true for the bearer of a token.</summary>
    public bool IsSudoer { get; init; }

    /// <summary>The group names that <c>egroup:</c> rules are matched with.</summary>
    public ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>The key that <c>k:</c> rules are matched with, or empty if there is none.</summary>
    public string Key { get; init; } = "";

    /// <summary>The application name that the caller reports.</summary>
    public string App { get; init; } = "";

    /// <summary>The authentication method and name, such as <c>sss:ann</c>, or empty if unauthenticated.</summary>
    public string Auth { get; init; } = "";

    /// <summary>
    /// The permission attributes set on spaces. They are the same for all callers, and are sent along because
    /// directories have no access to the configuration.
    /// </summary>
    public ImmutableArray<SpaceRule> SpaceRules { get; init; } = [];

    /// <summary>The attributes of linked directories, sent along because directories do not query each other.</summary>
    public ImmutableArray<LinkedAttribute> Links { get; init; } = [];

    /// <summary>The rights from a token, which replace all other rights, or null if there is no token.</summary>
    public TokenGrant? Token { get; init; }

    /// <summary>The request time in Unix seconds, without which a directory of format 5 ignores locks.</summary>
    internal long AsksAt { get; init; }

    /// <summary>Whether <see cref="AsksAt"/> is unreliable. Only directories of format 5 read it.</summary>
    internal bool IsExpiryPaused { get; init; }

    /// <summary>The space-separated ids of the WebDAV locks that the request presents.</summary>
    internal string LockIds { get; init; } = "";

    /// <summary>Whether the caller's protocol cannot give a file a mode, as with WebDAV.</summary>
    internal bool HasNoModes { get; init; }

    /// <summary>The caller's rights in the version directory that the request targets, or null if none.</summary>
    internal VersionAccess? Versions { get; init; }

    /// <summary>The file reached by a hard link in a directory that the caller cannot access, or null.</summary>
    internal LinkedFile? Linked { get; init; }

    /// <summary>Whether the rights come from a bucket grant or policy, which excludes owner-only files.</summary>
    internal bool IsLent { get; init; }

    /// <summary>The S3 grant by which another user has this caller's permissions, or null.</summary>
    internal S3Grant? Grant { get; init; }

    /// <summary>The shares that apply in the directories that the request has resolved.</summary>
    internal ImmutableArray<ShareScope> Shares { get; init; } = [];

    /// <summary>Whether the caller is root. Like all roles, it does not apply to a token bearer or grantee.</summary>
    public bool IsRoot => Uid == 0 && HasRoles;

    public bool IsAdmin => HasRoles && (Uid == AdminUser || IsIn(AdminGroup));

    /// <summary>Whether the caller is the daemon user, which may read everything.</summary>
    public bool IsDaemon => Uid == DaemonUser && HasRoles;

    /// <summary>Whether the caller is root, a sudoer or an administrator.</summary>
    public bool IsPrivileged => IsRoot || IsSudoer || IsAdmin;

    private bool HasRoles => Token is null && Grant is null;

    public bool IsIn(uint gid) => Gid == gid || Gids.Contains(gid);

    internal ShareScope? ShareIn(DirectoryId directory) =>
        Shares.IsEmpty ? null : Shares.FirstOrDefault(scope => scope.Directory == directory);

    /// <summary>Returns another user as a caller, with the space and linked attributes that this one carries.</summary>
    internal Caller As(TokenIssuer user) =>
        new(user.Uid, user.Gid)
        {
            Gids = user.Gids,
            Groups = user.Groups,
            SpaceRules = SpaceRules,
            Links = Links,
        };
}

/// <summary>The permission that a bucket policy or an S3 ACL gives a user for one request.</summary>
internal sealed record S3Grant(uint Grantee, bool IsReadOnly);

/// <summary>A file with hard links, and the directory that holds its record.</summary>
internal sealed record LinkedFile(DirectoryId Home, FileId File);

/// <summary>Carries a file's permissions to its version directory, which does not store them.</summary>
internal sealed record VersionAccess(DirectoryId Directory, bool MayRead, bool MayRemove);

/// <summary>The rights that a token grants, and the paths that they apply to.</summary>
/// <param name="Permission">The flags of one ACL rule, such as <c>rwx</c>.</param>
/// <param name="Paths">
/// The files and directories. Gateways check them for every path that a request touches, because directories do not
/// know their own paths.
/// </param>
/// <param name="Tree">Whether everything below the paths is included.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TokenGrant(string Permission, ImmutableArray<string> Paths, bool Tree)
{
    /// <summary>The issuing user, whose own rights limit the token, or null if root issued it.</summary>
    public TokenIssuer? Issuer { get; init; }

    /// <summary>
    /// The user for whose directory root issued the token, or null. This user can move other users' directories there,
    /// so in those the token is limited to this user's rights.
    /// </summary>
    internal TokenIssuer? DirectoryOwner { get; init; }

    /// <summary>Returns the user whose rights limit the token in a directory of <c>owner</c>, or null.</summary>
    internal TokenIssuer? LimitIn(uint owner, uint bearer)
    {
        if (DirectoryOwner is not { } user)
            return Issuer;
        var isSharedByRoot = owner == 0 && bearer != user.Uid;
        return owner == user.Uid || owner == bearer || isSharedByRoot ? null : user;
    }
}

/// <summary>The user who issued a token, with the same group information as a <see cref="Caller"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TokenIssuer(uint Uid, uint Gid, ImmutableArray<uint> Gids, ImmutableArray<string> Groups);
