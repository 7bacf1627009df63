namespace Eos.Api;

/// <summary>Specifies how a directory is encrypted at rest. New values may only be appended.</summary>
internal enum EncryptionKind
{
    /// <summary>The directory is offline, or its node does not report encryption.</summary>
    Unknown = 0,
    None = 1,
    Fscrypt = 2,
    DmCrypt = 3,

    /// <summary>Eos cannot verify the encryption, but the administrator vouches for it.</summary>
    Declared = 4,

    /// <summary>The device belongs to cryptsetup, but the node cannot see whether it encrypts everything.</summary>
    Unverified = 5,
}

internal static class EncryptionKinds
{
    public static string Name(this EncryptionKind kind) =>
        kind switch
        {
            EncryptionKind.None => "none",
            EncryptionKind.Fscrypt => "fscrypt",
            EncryptionKind.DmCrypt => "dm-crypt",
            EncryptionKind.Declared => "declared",
            EncryptionKind.Unverified => "unverified",
            _ => "unknown",
        };

    public static EncryptionKind Parse(string name) =>
        Array.Find(Enum.GetValues<EncryptionKind>(), kind => kind.Name() == name);

    public static bool IsEncrypted(this EncryptionKind kind) =>
        kind is EncryptionKind.Fscrypt or EncryptionKind.DmCrypt or EncryptionKind.Declared;

    /// <summary>Checks whether storage that is already in use stays in use while encryption is required.</summary>
    public static bool MayBeEncrypted(this EncryptionKind kind) =>
        kind.IsEncrypted() || kind == EncryptionKind.Unverified;
}
