using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The rules that can decide on access. <c>eos permissions explain</c> prints these names.</summary>
internal enum AccessRule
{
    /// <summary>No rule objects, and the permission is checked in another step.</summary>
    None,
    Account,
    PublicLevel,
    CredentialScope,
    BucketPolicy,
    BucketGrant,
    ObjectGrant,
    Root,

    /// <summary>The caller is a sudoer, an administrator or the daemon user.</summary>
    Role,
    Token,
    Owner,

    /// <summary>The directory's mode bits, including its POSIX ACL.</summary>
    DirectoryMode,

    /// <summary>The file's mode bits, including its POSIX ACL.</summary>
    FileMode,
    Acl,
    Share,
    Immutable,
    WriteOnce,
    Sticky,
    HardLink,
    Version,
    WebdavLock,
    ObjectLock,
    ApplicationLock,
    Snapshot,
}

/// <summary>The result of an authorization decision, and the rule that decided.</summary>
/// <param name="Denial">The error, whose text names no path, or null if the action is allowed.</param>
internal readonly record struct Verdict(AccessRule Rule, Refusal? Denial = null)
{
    public bool IsAllowed => Denial is null;

    public static Verdict AccessDenied(AccessRule rule, string text) => new(rule, new(Errno.AccessDenied, text));

    public static Verdict NotPermitted(AccessRule rule, string text) => new(rule, new(Errno.NotPermitted, text));
}
