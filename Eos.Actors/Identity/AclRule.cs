using System.ComponentModel;

namespace Eos.Identity;

/// <summary>Specifies the permissions in an ACL rule. `d` and `u` can only be denied and re-allowed.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AclFlags
{
    None = 0,
    Read = 1 << 0,
    Write = 1 << 1,
    WriteOnce = 1 << 2,
    Browse = 1 << 3,
    ChangeMode = 1 << 4,
    Immutable = 1 << 5,
    SetQuota = 1 << 6,
    ChangeOwner = 1 << 7,
    Archive = 1 << 8,
    SysAcl = 1 << 9,
    SysAttributes = 1 << 10,
    Prepare = 1 << 11,
    IssueTokens = 1 << 12,
    Delete = 1 << 13,
    Update = 1 << 14,
}

/// <summary>Specifies the kind of caller that an ACL rule applies to.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AclSubject
{
    User,
    Group,
    EGroup,
    Key,
    Everybody,
}

/// <summary>An ACL rule: its subject, and the flags that it grants, denies and re-allows.</summary>
/// <param name="Id">The uid or gid, for a user or group rule.</param>
/// <param name="Name">The name, for an egroup or key rule.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AclRule(
    AclSubject Subject,
    uint Id,
    string Name,
    AclFlags Grants,
    AclFlags Denials,
    AclFlags Reallows
)
{
    public bool SaysNothing => (Grants | Denials | Reallows) == AclFlags.None;

    public bool IsAbout(AclRule other) => Subject == other.Subject && Id == other.Id && Name == other.Name;

    /// <summary>Checks whether the rule applies. Gid 0 never matches, as too many programs run with it.</summary>
    public bool Matches(Caller caller) =>
        Subject switch
        {
            AclSubject.User => caller.Uid == Id,
            AclSubject.Group => Id != 0 && caller.IsIn(Id),
            AclSubject.EGroup => caller.Groups.Contains(Name),
            AclSubject.Key => caller.Key == Name,
            _ => true,
        };

    public override string ToString() => AclText.Write(this, null);
}
