using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>Extended attribute keys and rules that both clients and directory actors use.</summary>
internal static class AttributeKeys
{
    public const string Permissions = "sys.permissions",
        SysAcl = "sys.acl",
        UserAcl = "user.acl",
        OwnerAcl = "sys.owner.acl",
        Link = "sys.attr.link",
        EnforceQuota = "sys.quota.enforce";

    /// <summary>The id by which shares name a file. Unlike the file id, it survives an overwrite.</summary>
    public const string ShareId = "sys.share.id";

    /// <summary>The uid of the user who has shared a directory, or one above it, for writing.</summary>
    public const string ShareOwner = "sys.share.owner";

    /// <summary>Marks a private directory that was shared. Its new subdirectories are not private by default.</summary>
    public const string ShareTop = "sys.share.top";

    /// <summary>The uids of the share's owner and of the recipient who created an entry in it.</summary>
    public const string CreatedFor = "sys.eos.created-for";

    /// <summary>The prefix of a Base64-encoded binary attribute value, as in EOS.</summary>
    public const string BinaryPrefix = "base64:";

    /// <summary>Names a command whose output replaces a file's contents. Only the resource report is served.</summary>
    public const string Command = "sys.proc";

    /// <summary>Checks whether a value of <see cref="Command"/> names the storage resource report.</summary>
    public static bool NamesReport(string command) =>
        command.Split('&').Where(pair => !pair.StartsWith("mgm.format=", StringComparison.Ordinal)).ToArray()
            is ["mgm.cmd=accounting", "mgm.subcmd=report"];

    public static bool Allows(char letter) =>
        !(char.IsWhiteSpace(letter) || char.IsControl(letter) || letter is '=' or '"');

    /// <summary>Checks whether the key is a <c>user.*</c> attribute without special meaning to Eos.</summary>
    public static bool IsPlain(string key) =>
        key.StartsWith("user.", StringComparison.Ordinal)
        && key["user.".Length..].Split('.')[0]
            is not ("acl" or "dav" or "file" or "forced" or "fusex" or "s3" or "stall" or "versioning");

    /// <summary>The only value of <see cref="Permissions"/>.</summary>
    public const string Posix = "posix";

    public static bool IsPosix(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.TryGetValue(Permissions, out var value) && value == Posix;
}
