using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Kernel;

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

    /// <summary>
    /// The identity by which the user follows the provider, or null. Unlike <see cref="Subject"/>, it outlasts a
    /// revocation and the user's removal, so that a sign-on cannot undo them by creating another user.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? FollowedSubject { get; init; }

    /// <summary>The credential id that <see cref="Subject"/> had before the issuer's URL changed, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? KeptSubjectId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Suspension Suspension { get; init; }

    /// <summary>Whether a sign-on has created the user, but not yet the home with its quota.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsHome { get; init; }

    public Account WithoutCredentials() => this with { PasswordHash = "", Invitation = "", Subject = "", Email = "" };

    /// <summary>Binds a single sign-on identity, which uses up the invitation.</summary>
    public Account BoundTo(string subject, Instant now) =>
        this with
        {
            Subject = subject,
            BoundAt = now.Nanoseconds,
            KeptSubjectId = null,
            Invitation = "",
        };

    /// <summary>Returns the user as a local one, whom the provider neither logs in nor suspends.</summary>
    public Account Unbound() =>
        this with
        {
            Subject = "",
            Email = "",
            FollowedSubject = null,
            KeptSubjectId = null,
            Suspension = Suspension.None,
        };

    /// <summary>Replaces an issuer's URL. The credential id stays, as lineages refer to it.</summary>
    public Account WithIssuer(string from, string to)
    {
        var subject = Replace(Subject);
        return this with
        {
            Subject = subject,
            FollowedSubject = FollowedSubject is null ? null : Replace(FollowedSubject),
            KeptSubjectId = subject == Subject ? KeptSubjectId : SubjectId(),
        };

        string Replace(string identity) =>
            identity.StartsWith($"{from}#", StringComparison.Ordinal) ? to + identity[from.Length..] : identity;
    }

    /// <summary>The credential id of the current password.</summary>
    public string PasswordId() => $"{CredentialIds.Account}{Passwords.DigestOf(PasswordHash)[..12]}";

    /// <summary>The credential id of the bound single sign-on identity.</summary>
    public string SubjectId() =>
        (Subject.Length > 0 ? KeptSubjectId : null)
        ?? $"{CredentialIds.SingleSignOn}{Passwords.DigestOf($"{Subject} {BoundAt}")[..12]}";
}

/// <summary>A group stored by the instance.</summary>
internal sealed record Team(string Name, uint Gid, ImmutableArray<uint> Members)
{
    /// <summary>The uid under which the team's own S3 keys act, or null if the gid is too large to have one.</summary>
    [JsonIgnore]
    public uint? KeyUid =>
        Gid < TeamBuckets.GuestUid - TeamBuckets.KeyUidOffset ? Gid + TeamBuckets.KeyUidOffset : null;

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
