using System.Buffers.Text;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Holds a secret of at least 32 bytes that signs capabilities, and the id of that secret.</summary>
public sealed record CapabilityKey(uint Id, ImmutableArray<byte> Secret);

/// <summary>
/// Holds the current signing key and the previous one, whose signatures are still accepted so that key rotation does
/// not interrupt transfers.
/// </summary>
public sealed record CapabilityKeys(CapabilityKey Current, CapabilityKey? Previous)
{
    /// <summary>Returns the current or previous key with the given id, or null if neither has it.</summary>
    public CapabilityKey? Find(uint id) =>
        Current.Id == id ? Current
        : Previous?.Id == id ? Previous
        : null;
}

/// <summary>The result of verifying a capability: either the capability or an error.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CapabilityCheck(Capability? Capability, Refusal? Refusal);

/// <summary>
/// Signs and verifies capabilities. The format is <c>key-id . body . mac</c>, where body is base64url-encoded protobuf
/// and mac is the HMAC-SHA256 of everything before it.
/// </summary>
/// <remarks>
/// The methods are pure; the time is passed in. The MAC is compared as text and in constant time, so a genuine
/// capability has only one valid encoding. Verification returns EPERM for a forged or unreadable capability,
/// EKEYEXPIRED for an expired one, and EACCES for one that grants another operation.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SignedCapability
{
    private const int MaxTextLength = 16 * 1024;
    private static readonly CapabilityCheck Forged = Refuse(Errno.NotPermitted, "the capability is invalid");

    /// <summary>Encodes and signs a capability as URL-safe text.</summary>
    public static string Sign(Capability capability, CapabilityKey key)
    {
        var signed =
            key.Id.ToString("x", CultureInfo.InvariantCulture)
            + "."
            + Base64Url.EncodeToString(Capability.Codec.Encode(capability));
        return signed + "." + Mac(signed, key);
    }

    /// <summary>Returns an EACCES error if the capability is for another operation; otherwise null.</summary>
    public static Refusal? Compare(Capability capability, CapabilityOperation operation) =>
        capability.Operation == operation
            ? null
            : new Refusal(
                Errno.AccessDenied,
                $"the capability is for {NameOf(capability.Operation)}, not for {NameOf(operation)}"
            );

    /// <summary>
    /// Verifies a capability's signature and expiry. The caller must check the operation that it allows.
    /// </summary>
    public static CapabilityCheck Open(string? text, CapabilityKeys keys, Instant now)
    {
        if (string.IsNullOrEmpty(text))
            return Refuse(Errno.NotPermitted, "a capability is required");
        if (text.Length > MaxTextLength || !Ascii.IsValid(text))
            return Forged;
        var first = text.IndexOf('.');
        var last = text.LastIndexOf('.');
        if (first <= 0 || last <= first)
            return Forged;
        if (
            !uint.TryParse(
                text.AsSpan(0, first),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var id
            )
        )
            return Forged;
        if (keys.Find(id) is not { } key)
            return Refuse(Errno.NotPermitted, "the capability was signed with an unknown key");

        var mac = Mac(text[..last], key);
        if (
            !CryptographicOperations.FixedTimeEquals(
                Encoding.ASCII.GetBytes(mac),
                Encoding.ASCII.GetBytes(text[(last + 1)..])
            )
        )
            return Forged;
        var capability = Capability.Codec.Decode(Base64Url.DecodeFromChars(text.AsSpan(first + 1, last - first - 1)));
        return now < capability.Grant.Expires
            ? new CapabilityCheck(capability, null)
            : Refuse(Errno.KeyExpired, "the capability has expired");
    }

    /// <summary>
    /// Decodes a capability without verifying it, or returns null if it is malformed. For commands from within the
    /// cluster, whose receiver only forwards the capability to servers that verify it.
    /// </summary>
    public static Capability? Peek(string text)
    {
        var first = text.IndexOf('.');
        var last = text.LastIndexOf('.');
        if (first <= 0 || last <= first || !Base64Url.IsValid(text.AsSpan(first + 1, last - first - 1)))
            return null;
        return Capability.Codec.Decode(Base64Url.DecodeFromChars(text.AsSpan(first + 1, last - first - 1)));
    }

    private static string Mac(string signed, CapabilityKey key) =>
        Base64Url.EncodeToString(Hmac.Sha256(key.Secret.AsSpan(), Encoding.ASCII.GetBytes(signed)));

    private static CapabilityCheck Refuse(Errno why, string text) => new(null, new Refusal(why, text));

    private static string NameOf(CapabilityOperation operation) =>
        operation switch
        {
            CapabilityOperation.Read => "reading",
            CapabilityOperation.Write => "writing",
            CapabilityOperation.Restore => "restoring",
            CapabilityOperation.CopyDraft => "copying a draft",
            _ => "deleting",
        };
}
