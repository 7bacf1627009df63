using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Describes a parameter for all routes that use it.</summary>
/// <param name="Choices">The allowed values; empty allows any text.</param>
internal sealed record ConsoleParameterInfo(string Title, string Description = "", params string[] Choices);

internal static class ConsoleParameters
{
    public static readonly Dictionary<string, ConsoleParameterInfo> All = new()
    {
        ["after"] = new("Start after", "The value of next in the previous page."),
        ["audience"] = new("Audience", "The value that the token's claim aud must contain."),
        ["backups"] = new("Directory", "A path on the node. Default: eos.backup.folder, or else the data disks."),
        ["bucket"] = new("Bucket", "The name of the only bucket that the key may use."),
        ["bytes"] = new("Bytes", "Raw disk space including all replicas, such as 500G or 2T."),
        ["caller"] = new("Identity", "The certificate subject, principal name or key name."),
        ["code"] = new("Code", "The value after #login= in the link printed by eos console."),
        ["credential"] = new("Credential", "The id as shown in the listing."),
        ["date"] = new("Date", "A year, month or day, such as 2026, 2026-12 or 2026-12-24."),
        ["days"] = new("Days", "Suspend an account after this many days without a sign-on. 0 means never."),
        ["decomposed"] = new("Decomposed text", "The text in Unicode's form NFD, in which macOS stores some names."),
        ["email"] = new("Email address", "For single sign-on: the address that the provider has verified."),
        ["expires"] = new("Expires", "Seconds since 1970."),
        ["files"] = new("Files", "The maximum number of files."),
        ["flags"] = new("Permissions", "ACL flags: rx for read access, rwx for read and write access."),
        ["folder"] = new("Directory", "An existing, empty directory on the node, below the disk's mount point."),
        ["from"] = new("Start at", "Starts at the first name that begins with this text, or else follows it."),
        ["fsid"] = new("Filesystem", "The filesystem id."),
        ["fullname"] = new("Full name", "It is shown next to the user name."),
        ["group"] = new("Group", "A name or numeric id."),
        ["groups"] = new("Groups", "The names as the identity provider sends them, separated by semicolons."),
        ["hashes"] = new("Entry hashes", "Like names, but each as its 64-bit FNV-1a hash in UTF-8, in hexadecimal."),
        ["heir"] = new("Give the files to", "The user who receives the directory and its files."),
        ["id"] = new("Key", "The access key id."),
        ["invitation"] = new("Invitation", "The value after #invitation= in the link."),
        ["issuer"] = new("Issuer", "The URL in the token's claim iss."),
        ["key"] = new("Key", "The key as shown in the listing."),
        ["kind"] = new("Type", "", "user", "group", "host", "domain", "token"),
        ["label"] = new("Label", "What the password is for, such as laptop."),
        ["lifetime"] = new("Lifetime", "A number followed by min, h, d or w; at most 90d."),
        ["limit"] = new("Page size", "The maximum number of records. Default: all."),
        ["member"] = new("Member", "The name or address of a node."),
        ["members"] = new("Members", "User names, separated by commas."),
        ["mode"] = new("Mode", "In octal, such as 750."),
        ["name"] = new("Name"),
        ["names"] = new("Entries", "Names in the directory, separated by slashes. Default: all."),
        ["node"] = new("Node", "The node name."),
        ["order"] = new("Order", "Default: asc.", "asc", "desc"),
        ["owner"] = new("Owner", "A user, or user:group."),
        ["password"] = new("Password"),
        ["path"] = new("Path", "An absolute path starting with /eos/."),
        ["policy"] = new("Policy", "JSON in AWS's policy language. It can only narrow the owner's permissions."),
        ["prefix"] = new("Prefix", "Such as raw/. The key may use only objects whose names start with it."),
        ["protocol"] = new("Authentication method", "", "https", "krb5", "gsi", "sss", "unix", "voms", "oauth2"),
        ["quota"] = new("Quota", "Raw disk space. Default: 100G, which holds 50 GB of files in two replicas."),
        ["readers"] = new("New readers", "What to do if more users could read the entry.", "warn", "refuse"),
        ["recipient"] = new("User or team", "The name."),
        ["replacement"] = new("New password", "At least 8 characters."),
        ["request"] = new("Request", "The value after request= in the link that a sync client opens."),
        ["rule"] = new("Rule", "u:ann=rx sets an entry, and u:ann= removes it. g:, egroup: and z also work."),
        ["service"] = new("Service"),
        ["share"] = new("Share", "The id as shown in the listing."),
        ["since"] = new("Since", "Seconds since 1970: the value of now in an earlier response."),
        ["size"] = new("Upload limit", "Such as 10G. The link then only adds files, up to this total."),
        ["sort"] = new("Sort by", "It has no effect above 50,000 entries.", "name", "size", "modified"),
        ["space"] = new("Space", "The space name, such as default."),
        ["state"] = new("State", "", "on", "off"),
        ["subject"] = new("Subject", "The token's claim sub, or a pattern with * and ?."),
        ["switch"] = new(
            "Service",
            "",
            "balancer",
            "groupbalancer",
            "geobalancer",
            "groupdrainer",
            "inspector",
            "lru",
            "wfe"
        ),
        ["team"] = new("Team", "The team that is the owner, instead of a user."),
        ["text"] = new("Text", "A part of the name, or a pattern such as *.pdf in a search for files."),
        ["snapshot"] = new("Snapshot", "The name of the snapshot."),
        ["to"] = new("New path", "An absolute path starting with /eos/."),
        ["token"] = new("Token", "A token from this instance or from a trusted issuer."),
        ["until"] = new("Expires after", "Such as 12h or 30d. Default: never."),
        ["user"] = new("User", "A name or numeric id."),
        ["value"] = new("Value"),
        ["version"] = new("Version", "The version name, or the id of an S3 version, as shown in the listing."),
        ["view"] = new("Viewer", "Lets the browser show a PDF file instead of saving it.", "pdf"),
    };

    /// <summary>Validates a value. Relative paths would resolve against the node's working directory.</summary>
    /// <exception cref="EosException">EINVAL: the value is invalid.</exception>
    public static void Check(string name, string value)
    {
        if (name is "path" or "to" or "folder" or "backups" && value[0] != '/')
            throw new EosException(Errno.Invalid, $"'{value}' is not an absolute path");
        if (All[name].Choices is [_, ..] choices && !choices.Contains(value))
            throw new EosException(
                Errno.Invalid,
                $"'{name}' must be one of {string.Join(", ", choices)}, not '{value}'"
            );
    }
}
