using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>
/// Holds the parts of a caller's identity that determine permissions. A gateway passes it to directories with every
/// request.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("caller")]
public sealed partial record Caller([Field(1)] uint Uid, [Field(2)] uint Gid)
{
    /// <summary>The uid that a mapping rule assigns to make an administrator, like <see cref="AdminGroup"/>.</summary>
    public const uint AdminUser = 3;
    public const uint AdminGroup = 4;

    /// <summary>The uid that a mapping rule assigns to let a service read everything.</summary>
    public const uint DaemonUser = 2;

    public static readonly Caller Root = new(0, 0);

    /// <summary>The supplementary groups, in addition to <see cref="Gid"/>.</summary>
    [Field(4)]
    public ImmutableArray<uint> Gids { get; init; } = [];

    /// <summary>Whether the caller may act as other users. Never true for the bearer of a token.</summary>
    [Field(5)]
    public bool IsSudoer { get; init; }

    /// <summary>The group names that <c>egroup:</c> rules are matched with.</summary>
    [Field(6, As = nameof(CallerWire.NameShape))]
    public ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>The key that <c>k:</c> rules are matched with, or empty if there is none.</summary>
    [Field(7)]
    public string Key { get; init; } = "";

    /// <summary>The application name that the caller reports.</summary>
    [Field(8)]
    public string App { get; init; } = "";

    /// <summary>The authentication method and name, such as <c>sss:ann</c>, or empty if unauthenticated.</summary>
    [Field(10)]
    public string Auth { get; init; } = "";

    /// <summary>
    /// The permission attributes set on spaces. They are the same for all callers, and are sent along because
    /// directories have no access to the configuration.
    /// </summary>
    [Field(13)]
    public ImmutableArray<SpaceRule> SpaceRules { get; init; } = [];

    /// <summary>The attributes of linked directories, sent along because directories do not query each other.</summary>
    [Field(14)]
    public ImmutableArray<LinkedAttribute> Links { get; init; } = [];

    /// <summary>The rights from a token, which replace all other rights, or null if there is no token.</summary>
    [Field(9)]
    public TokenGrant? Token { get; init; }

    /// <summary>Unused. The field stays so that older messages are encoded again unchanged.</summary>
    [Field(15, Signed = false)]
    internal long AsksAt { get; init; }

    /// <inheritdoc cref="AsksAt"/>
    [Field(20)]
    internal bool IsExpiryPaused { get; init; }

    /// <summary>The space-separated ids of the WebDAV locks that the request presents.</summary>
    [Field(16)]
    internal string LockIds { get; init; } = "";

    /// <summary>Whether the caller's protocol cannot give a file a mode, as with WebDAV.</summary>
    [Field(28)]
    internal bool HasNoModes { get; init; }

    /// <inheritdoc cref="Gateway.GatewayProtocol.Claim.UserAgent"/>
    [Field(310)]
    internal string UserAgent { get; init; } = "";

    /// <summary>The caller's rights in the version directory that the request targets, or null if none.</summary>
    [Field(21)]
    internal VersionAccess? Versions { get; init; }

    /// <summary>The file reached by a hard link in a directory that the caller cannot access, or null.</summary>
    [Field(23, 24, As = nameof(LinkedField))]
    internal LinkedFile? Linked { get; init; }

    /// <summary>Whether the rights come from a bucket grant or policy, which excludes owner-only files.</summary>
    [Field(22)]
    internal bool IsLent { get; init; }

    /// <summary>The S3 grant by which another user has this caller's permissions, or null.</summary>
    [Field(25, 26, As = nameof(GrantField))]
    internal S3Grant? Grant { get; init; }

    /// <summary>The shares that apply in the directories that the request has resolved.</summary>
    [Field(27)]
    internal ImmutableArray<ShareScope> Shares { get; init; } = [];

    /// <summary>For a mount's change, the user who has authenticated, or null if that is the caller.</summary>
    [Field(29)]
    internal uint? PrincipalUid { get; init; }

    /// <summary>
    /// Whether a mapping rule has assigned <see cref="AdminUser"/> or <see cref="AdminGroup"/>. The ids alone give no
    /// role, because operating systems use them for other purposes.
    /// </summary>
    [Field(330)]
    internal bool IsAdminByRule { get; init; }

    /// <summary>Whether a mapping rule has assigned <see cref="DaemonUser"/>.</summary>
    [Field(331)]
    internal bool IsDaemonByRule { get; init; }

    /// <summary>Whether the caller is root. Like all roles, it does not apply to a token bearer or grantee.</summary>
    public bool IsRoot => Uid == 0 && HasRoles;

    public bool IsAdmin => HasRoles && IsAdminByRule && (Uid == AdminUser || IsIn(AdminGroup));

    /// <summary>Whether the caller is the daemon user, which may read everything.</summary>
    public bool IsDaemon => HasRoles && IsDaemonByRule && Uid == DaemonUser;

    /// <summary>Whether the caller is root, a sudoer or an administrator.</summary>
    public bool IsPrivileged => IsRoot || IsSudoer || IsAdmin;

    private bool HasRoles => Token is null && Grant is null;

    public bool IsIn(uint gid) => Gid == gid || Gids.Contains(gid);

    /// <summary>Adds the roles of those of the caller's ids that a mapping rule assigns.</summary>
    internal Caller WithRolesOf(ICollection<uint> uids, ICollection<uint> gids) =>
        this with
        {
            IsAdminByRule =
                IsAdminByRule
                || (Uid == AdminUser && uids.Contains(Uid))
                || (IsIn(AdminGroup) && gids.Contains(AdminGroup)),
            IsDaemonByRule = IsDaemonByRule || (Uid == DaemonUser && uids.Contains(Uid)),
        };

    internal Caller WithoutRoles() => this with { IsAdminByRule = false, IsDaemonByRule = false };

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

    private static void LinkedField(FieldWriter w, int home, int file, LinkedFile? value)
    {
        w.UInt(home, value?.Home.Value ?? 0);
        w.UInt(file, value?.File.Value ?? 0);
    }

    private static LinkedFile? LinkedField(FieldReader r, int home, int file) =>
        r.UInt(file) == 0 ? null : new(new(r.UInt(home)), new(r.UInt(file)));

    private static void GrantField(FieldWriter w, int grantee, int readOnly, S3Grant? value)
    {
        w.Optional(grantee, value?.Grantee);
        w.Flag(readOnly, value?.IsReadOnly ?? false);
    }

    private static S3Grant? GrantField(FieldReader r, int grantee, int readOnly) =>
        r.Optional(grantee) is { } uid ? new(checked((uint)uid), r.Flag(readOnly)) : null;
}

/// <summary>The permission that a bucket policy or an S3 ACL gives a user for one request.</summary>
internal sealed record S3Grant(uint Grantee, bool IsReadOnly);

/// <summary>A file with hard links, and the directory that holds its record.</summary>
internal sealed record LinkedFile(DirectoryId Home, FileId File);

/// <summary>Carries a file's permissions to its version directory, which does not store them.</summary>
[Wire("version-access")]
internal sealed partial record VersionAccess(
    [Field(1)] DirectoryId Directory,
    [Field(2)] bool MayRead,
    [Field(3)] bool MayRemove
);

/// <summary>The rights that a token grants, and the paths that they apply to.</summary>
/// <param name="Permission">The flags of one ACL rule, such as <c>rwx</c>.</param>
/// <param name="Paths">
/// The files and directories. Gateways check them for every path that a request touches, because directories do not
/// know their own paths.
/// </param>
/// <param name="Tree">Whether everything below the paths is included.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("token-grant")]
public sealed partial record TokenGrant(
    [Field(1)] string Permission,
    [Field(2, As = nameof(CallerWire.NameShape))] ImmutableArray<string> Paths,
    [Field(3)] bool Tree
)
{
    /// <summary>The issuing user, whose own rights limit the token, or null if root issued it.</summary>
    [Field(4)]
    public TokenIssuer? Issuer { get; init; }

    /// <summary>
    /// The user for whose directory root issued the token, or null. This user can move other users' directories there,
    /// so in those the token is limited to this user's rights.
    /// </summary>
    [Field(5)]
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
[Wire("token-issuer")]
public sealed partial record TokenIssuer(
    [Field(1)] uint Uid,
    [Field(2)] uint Gid,
    [Field(3)] ImmutableArray<uint> Gids,
    [Field(4, As = nameof(CallerWire.NameShape))] ImmutableArray<string> Groups
);
