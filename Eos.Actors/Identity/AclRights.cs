using System.ComponentModel;

namespace Eos.Identity;

/// <summary>
/// A caller's effective ACL rights. The grants and denials of all matching rules are combined, in any order. A denial
/// overrides a grant, and a re-allow overrides a denial.
/// </summary>
/// <param name="Granted">The grants that remain after denials.</param>
/// <param name="Denied">The denials that remain after re-allows.</param>
/// <param name="Reallowed">The flags that override <c>!</c> and write-once.</param>
/// <param name="TakesOwnership">Whether <c>c</c> in <c>user.acl</c> lets the caller become the owner.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AclRights(AclFlags Granted, AclFlags Denied, AclFlags Reallowed, bool TakesOwnership)
{
    /// <summary>The flags that <c>user.acl</c> cannot grant. It cannot re-allow denied flags either.</summary>
    private const AclFlags SysAclOnlyFlags =
        AclFlags.SetQuota | AclFlags.SysAcl | AclFlags.SysAttributes | AclFlags.ChangeOwner;

    /// <summary>Whether files may be created but not changed or removed: <c>wo</c> without any <c>w</c>.</summary>
    public bool IsWriteOnce => Granted.HasFlag(AclFlags.WriteOnce) && !Granted.HasFlag(AclFlags.Write);

    public bool Grants(AclFlags flag) => (Granted & flag) != 0;

    public bool Denies(AclFlags flag) => (Denied & flag) != 0;

    /// <param name="sys">The rules of the directory's <c>sys.acl</c>.</param>
    /// <param name="user">The rules of the <c>user.acl</c> that applies.</param>
    public static AclRights Evaluate(
        Caller caller,
        ReadOnlySpan<AclRule> sys,
        ReadOnlySpan<AclRule> sysOfFile,
        ReadOnlySpan<AclRule> user
    )
    {
        var grants = AclFlags.None;
        var denials = AclFlags.None;
        var reallows = AclFlags.None;
        var takes = false;
        Add(caller, sys, ref grants, ref denials, ref reallows);
        Add(caller, sysOfFile, ref grants, ref denials, ref reallows);
        foreach (var rule in user)
        {
            if (!rule.Matches(caller))
                continue;
            grants |= rule.Grants & ~SysAclOnlyFlags;
            denials |= rule.Denials;
            takes |= rule.Grants.HasFlag(AclFlags.ChangeOwner);
        }
        return Combine(grants, denials, reallows, takes && !denials.HasFlag(AclFlags.ChangeOwner));
    }

    /// <summary>Returns the rights of a token, whose flags replace all rules.</summary>
    public static AclRights FromToken(TokenGrant token) =>
        AclText.ParseFlags(token.Permission, isUser: false) is { } rule
            ? Combine(rule.Grants, rule.Denials, rule.Reallows, false)
            : default;

    private static AclRights Combine(AclFlags grants, AclFlags denials, AclFlags reallows, bool takes) =>
        new((grants & ~denials) | reallows, denials & ~reallows, reallows, takes);

    private static void Add(
        Caller caller,
        ReadOnlySpan<AclRule> rules,
        ref AclFlags grants,
        ref AclFlags denials,
        ref AclFlags reallows
    )
    {
        foreach (var rule in rules)
        {
            if (!rule.Matches(caller))
                continue;
            grants |= rule.Grants;
            denials |= rule.Denials;
            reallows |= rule.Reallows;
        }
    }
}
