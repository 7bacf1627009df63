using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>What a parameter means, in all routes that have it.</summary>
/// <param name="Choices">None: any text.</param>
internal sealed record ParameterMeaning(string Title, string Description = "", params string[] Choices);

internal static class ConsoleParameters
{
    public static readonly Dictionary<string, ParameterMeaning> All = new()
    {
        ["after"] = new("Begin after", "The page begins behind this name."),
        ["backups"] = new("Folder", "On the node's machine. Needed unless eos.backup.folder is set."),
        ["bytes"] = new("Bytes", "On disks, all copies counted, such as 500G or 2T."),
        ["caller"] = new("Caller", "The subject of the certificate, or the name of the principal or key."),
        ["code"] = new("Code", "What stands behind #login= in the link of eos console."),
        ["date"] = new("Date", "Year, month and day, such as 2026/12/24; also only the first parts."),
        ["expires"] = new("Expires", "Seconds since 1970."),
        ["files"] = new("Files", "How many at most."),
        ["flags"] = new("Rights", "Flags of an access rule: rx reads, rwx also writes."),
        ["folder"] = new("Folder", "An empty folder on the new disk, as its node sees it."),
        ["fsid"] = new("Filesystem", "Its number."),
        ["group"] = new("Group", "By name or number."),
        ["id"] = new("Key", "Its id, as the list shows it."),
        ["key"] = new("Key", "As the list shows it."),
        ["kind"] = new("Kind", "", "user", "group", "host", "domain", "token"),
        ["lifetime"] = new("Lifetime", "A number with min, h, d or w; at most 90d."),
        ["member"] = new("Member", "The name or address of a node."),
        ["mode"] = new("Mode", "In octal, such as 750."),
        ["name"] = new("Name"),
        ["node"] = new("Node", "Its name."),
        ["owner"] = new("Owner", "A user, or user:group."),
        ["path"] = new("Path", "It begins with /eos/."),
        ["protocol"] = new("Login", "", "https", "krb5", "gsi", "sss", "unix", "voms", "oauth2"),
        ["rule"] = new("Rule", "u:ann=rx sets, u:ann= takes away; also g:, egroup: and z."),
        ["service"] = new("Service"),
        ["space"] = new("Space", "Such as default."),
        ["state"] = new("State", "", "on", "off"),
        ["switch"] = new(
            "Switch",
            "",
            "balancer",
            "groupbalancer",
            "geobalancer",
            "groupdrainer",
            "inspector",
            "lru",
            "wfe"
        ),
        ["to"] = new("New path", "It begins with /eos/."),
        ["token"] = new("Token", "Of this instance, or of an issuer that it trusts."),
        ["user"] = new("User", "By name or number."),
        ["value"] = new("Value"),
        ["version"] = new("Version", "Its name, as the list shows it."),
    };

    /// <summary>Commands would look for a relative path below the working directory of the node.</summary>
    /// <exception cref="EosException">EINVAL.</exception>
    public static void Check(string name, string value)
    {
        if (name is "path" or "to" or "folder" or "backups" && value[0] != '/')
            throw new EosException(Errno.Invalid, $"'{value}' is no absolute path");
        if (All[name].Choices is [_, ..] choices && !choices.Contains(value))
            throw new EosException(Errno.Invalid, $"'{name}' is one of {string.Join(", ", choices)}, not '{value}'");
    }
}
