using System.Collections.Immutable;
using Eos.Api;

namespace Eos.Identity;

/// <summary>A user that the instance stores. The row of a removed user stays, so its uid is never reused.</summary>
internal sealed record Account(string Name, uint Uid, uint Gid)
{
    public string Home { get; init; } = "";

    public bool IsDisabled { get; init; }

    public bool IsRemoved { get; init; }

    /// <summary>The primary group is the user's own, and has the user's name.</summary>
    public bool HasOwnGroup { get; init; }

    /// <summary>The slow hash of the chosen password. Empty: there is none.</summary>
    public string PasswordHash { get; init; } = "";

    /// <summary>What the code of the open invitation is derived from. Empty: there is none.</summary>
    public string Invitation { get; init; } = "";

    /// <summary>Seconds since 1970.</summary>
    public long InvitationExpires { get; init; }

    /// <summary>The verified address by which the first single sign-on finds the user.</summary>
    public string Email { get; init; } = "";

    /// <summary>`ISSUER#SUBJECT` of the single sign-on identity. Empty: none is bound.</summary>
    public string Subject { get; init; } = "";

    /// <summary>When that identity was bound, which tells its bindings apart.</summary>
    public long BoundAt { get; init; }

    public Account WithoutCredentials() => this with { PasswordHash = "", Invitation = "", Subject = "", Email = "" };

    /// <summary>The credential id of the current password.</summary>
    public string PasswordId() => $"{CredentialIds.Account}{Passwords.DigestOf(PasswordHash)[..12]}";

    /// <summary>The credential id of the bound single sign-on identity.</summary>
    public string SubjectId() => $"{CredentialIds.SingleSignOn}{Passwords.DigestOf($"{Subject} {BoundAt}")[..12]}";
}

/// <summary>A group that the instance stores.</summary>
internal sealed record Team(string Name, uint Gid, ImmutableArray<uint> Members)
{
    public string Directory { get; init; } = "";

    public bool IsRemoved { get; init; }
}

/// <summary>What `eos login` has stored on one machine. Times are seconds since 1970.</summary>
internal sealed record StoredLogin(uint Uid, uint Gid, string Digest, long Created, long Expires, string Label)
{
    /// <summary>A login that is not used for so long ends.</summary>
    public const long LifeSeconds = 30 * 86_400;

    public const string Ended = "the login has ended: run 'eos login' again";
}
