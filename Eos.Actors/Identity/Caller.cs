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
    /// <summary>Users with this id, and members of <see cref="AdminGroup"/>, administrate.</summary>
    public const uint AdminUser = 3;
    public const uint AdminGroup = 4;

    /// <summary>May read everything, as EOS's own services do.</summary>
    public const uint DaemonUser = 2;

    public static readonly Caller Root = new(0, 0);

    /// <summary>Groups beside <see cref="Gid"/>.</summary>
    public ImmutableArray<uint> Gids { get; init; } = [];

    /// <summary>Was given the right to act for others. No bearer of a token has it.</summary>
    public bool IsSudoer { get; init; }

    /// <summary>Names of the groups that rules with `egroup:` mean.</summary>
    public ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>The key that rules with `k:` mean; empty: none.</summary>
    public string Key { get; init; } = "";

    /// <summary>What the caller calls its application.</summary>
    public string App { get; init; } = "";

    /// <summary>How it was proved who it is, and the name that was proved, as `sss:ann`; empty: not at all.</summary>
    public string Auth { get; init; } = "";

    /// <summary>
    /// What spaces say of the rules in directories: the same for all callers, sent along because directories know no
    /// configuration.
    /// </summary>
    public ImmutableArray<SpaceRule> SpaceRules { get; init; } = [];

    /// <summary>
    /// What directories have that others are linked to: sent along because directories do not ask each other.
    /// </summary>
    public ImmutableArray<LinkedAttribute> Links { get; init; } = [];

    /// <summary>Rights that come from a token and take the place of all others; null: none.</summary>
    public TokenGrant? Token { get; init; }

    /// <summary>Seconds since 1970, by which locks of WebDAV are judged. 0: a step that no lock holds up.</summary>
    internal long AsksAt { get; init; }

    /// <summary>The gateway can't vouch for <see cref="AsksAt"/>, so no retention has ended.</summary>
    internal bool IsExpiryPaused { get; init; }

    /// <summary>The locks of WebDAV that the request names, with blanks between.</summary>
    internal string LockIds { get; init; } = "";

    /// <summary>
    /// What the caller may do in the version directory that the request is about. Null: there is none.
    /// </summary>
    internal VersionAccess? Versions { get; init; }

    /// <summary>The file that a hard link has opened in a directory out of the caller's reach. Null: none.</summary>
    internal LinkedFile? Linked { get; init; }

    /// <summary>A grant or policy of a bucket lends these permissions, which open no file of the owner alone.</summary>
    internal bool IsLent { get; init; }

    /// <summary>As all roles: not with a token, which says all that its bearer may do.</summary>
    public bool IsRoot => Uid == 0 && Token is null;

    public bool IsAdmin => Token is null && (Uid == AdminUser || IsIn(AdminGroup));

    /// <summary>Reads everything.</summary>
    public bool IsDaemon => Uid == DaemonUser && Token is null;

    /// <summary>Root, a sudoer or an administrator.</summary>
    public bool IsPrivileged => IsRoot || IsSudoer || IsAdmin;

    public bool IsIn(uint gid) => Gid == gid || Gids.Contains(gid);
}

/// <summary>A file with hard links, in its home.</summary>
internal sealed record LinkedFile(DirectoryId Home, FileId File);

/// <summary>Versions have the permissions of their file, which their own directory does not know.</summary>
internal sealed record VersionAccess(DirectoryId Directory, bool MayRead, bool MayRemove);

/// <summary>What a token grants, and where.</summary>
/// <param name="Permission">The flags of one ACL rule, as `rwx`.</param>
/// <param name="Paths">
/// A file or directory each. Gateways compare them with all that a request touches: directories don't know their paths.
/// </param>
/// <param name="Tree">Everything below too.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TokenGrant(string Permission, ImmutableArray<string> Paths, bool Tree)
{
    /// <summary>The user who issued it, and who can't give more than he may do himself. Null: root did.</summary>
    public TokenIssuer? Issuer { get; init; }

    /// <summary>
    /// The user for whose directory root has issued it. That user can move directories of others there, so the token
    /// gives no more in those than he has. Null: there is none.
    /// </summary>
    internal TokenIssuer? DirectoryOwner { get; init; }

    /// <summary>The user whose own rights limit the token in a directory of that owner. Null: nobody's do.</summary>
    internal TokenIssuer? LimitIn(uint owner, uint bearer)
    {
        if (DirectoryOwner is not { } user)
            return Issuer;
        var isSharedByRoot = owner == 0 && bearer != user.Uid;
        return owner == user.Uid || owner == bearer || isSharedByRoot ? null : user;
    }
}

/// <summary>Who issued a token: a user with his group and further groups, as <see cref="Caller"/> has them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TokenIssuer(uint Uid, uint Gid, ImmutableArray<uint> Gids, ImmutableArray<string> Groups);
