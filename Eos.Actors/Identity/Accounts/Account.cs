using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Eos.Api;

namespace Eos.Identity;

/// <summary>A user stored by the instance. A removed user's row is kept, so the uid is never reused.</summary>
internal sealed record Account(string Name, uint Uid, uint Gid)
{
    public string Home { get; init; } = "";

    public bool IsDisabled { get; init; }

    public bool IsRemoved { get; init; }

    /// <summary>Whether the primary group is a private group with the user's name.</summary>
    public bool HasOwnGroup { get; init; }

    /// <summary>The slow hash of the user's password, or empty if there is none.</summary>
    public string PasswordHash { get; init; } = "";

    /// <summary>The seed of the pending invitation's code, or empty if there is none.</summary>
    public string Invitation { get; init; } = "";

    /// <summary>The expiry time of the invitation, in Unix seconds.</summary>
    public long InvitationExpires { get; init; }

    /// <summary>The verified email address that matches the first single sign-on to this user.</summary>
    public string Email { get; init; } = "";

    /// <summary>The bound single sign-on identity as <c>ISSUER#SUBJECT</c>, or empty if there is none.</summary>
    public string Subject { get; init; } = "";

    /// <summary>The time at which <see cref="Subject"/> was bound, which distinguishes its bindings.</summary>
    public long BoundAt { get; init; }

    /// <summary>The store id of the site from which a mirror took the user, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Peer { get; init; }

    /// <summary>Whether the user is disabled only until a mirror of <see cref="Peer"/> is promoted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsPromotion { get; init; }

    /// <summary>Whether the user's files in buckets count against the home's quota.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CountsBuckets { get; init; }

    /// <summary>The name that people know the user by, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? FullName { get; init; }

    public Account WithoutCredentials() => this with { PasswordHash = "", Invitation = "", Subject = "", Email = "" };

    /// <summary>The credential id of the current password.</summary>
    public string PasswordId() => $"{CredentialIds.Account}{Passwords.DigestOf(PasswordHash)[..12]}";

    /// <summary>The credential id of the bound single sign-on identity.</summary>
    public string SubjectId() => $"{CredentialIds.SingleSignOn}{Passwords.DigestOf($"{Subject} {BoundAt}")[..12]}";
}

/// <summary>A group stored by the instance.</summary>
internal sealed record Team(string Name, uint Gid, ImmutableArray<uint> Members)
{
    public string Directory { get; init; } = "";

    /// <inheritdoc cref="Account.Peer"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Peer { get; init; }

    public bool IsRemoved { get; init; }
}

/// <summary>A credential that <c>eos login</c> has stored on one machine. Times are Unix seconds.</summary>
internal sealed record StoredLogin(uint Uid, uint Gid, string Digest, long Created, long Expires, string Label)
{
    /// <summary>The idle time after which a login expires, in seconds.</summary>
    public const long LifeSeconds = 30 * 86_400;

    public const string Ended = "the login has expired or was revoked: run 'eos login' again";
}
