namespace Eos.Api;

/// <summary>What clients and directories both know about extended attributes.</summary>
internal static class AttributeKeys
{
    public const string Permissions = "sys.permissions",
        SysAcl = "sys.acl",
        UserAcl = "user.acl",
        OwnerAcl = "sys.owner.acl";

    /// <summary>Values that are not text are written in Base64 behind this, as EOS does.</summary>
    public const string BinaryPrefix = "base64:";

    public static bool Allows(char letter) =>
        !(char.IsWhiteSpace(letter) || char.IsControl(letter) || letter is '=' or '"');

    /// <summary>A `user.*` attribute to which the instance gives no meaning.</summary>
    public static bool IsPlain(string key) =>
        key.StartsWith("user.", StringComparison.Ordinal)
        && key["user.".Length..].Split('.')[0]
            is not ("acl" or "dav" or "file" or "forced" or "fusex" or "s3" or "stall" or "versioning");
}
