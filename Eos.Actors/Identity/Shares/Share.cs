using System.Globalization;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Specifies who receives a share. The names are stored.</summary>
internal enum ShareKind
{
    User,
    Team,
    Link,
}

/// <summary>Identifies a shared entry independently of its name.</summary>
/// <param name="Id">A directory's id, or a file's <see cref="Api.AttributeKeys.ShareId"/>.</param>
internal readonly record struct SharedEntry(bool IsFile, ulong Id)
{
    /// <summary>Stands for an entry that is still to be restored from a backup. No directory has this id.</summary>
    public static readonly SharedEntry Unrestored = new(IsFile: false, 1UL << 61);
}

/// <summary>The stored record of a share.</summary>
/// <param name="Owner">The uid of the user who shares. A share never gives more than this user has.</param>
/// <param name="With">The uid of the user or the gid of the team, or 0 for a link.</param>
/// <param name="Expires">The expiry time in Unix seconds, or 0 if there is none.</param>
internal sealed record Share(
    string Id,
    uint Owner,
    SharedEntry Entry,
    ShareKind Kind,
    uint With,
    bool IsWritable,
    long Expires
)
{
    /// <summary>The max length of <see cref="Path"/>, since every node holds all shares in memory.</summary>
    public const int MaxPathLength = 200;

    /// <summary>The time at which the share was made or last changed, in Unix seconds.</summary>
    public long Created { get; init; }

    /// <summary>The end of the entry's path at that time. It is only shown, while the share gives no access.</summary>
    public string Path { get; init; } = "";

    /// <summary>The hash of a link's password, or empty if it has none.</summary>
    public string PasswordHash { get; init; } = "";

    /// <summary>The bytes by which an upload link lets its directory grow, or 0 for any other share.</summary>
    public ulong UploadLimit { get; init; }

    /// <summary>The lowest usage that an upload link has seen in its directory, in bytes.</summary>
    public ulong InitialUsage { get; init; }

    public bool HasPassword => PasswordHash.Length > 0;

    /// <summary>Whether this is a link that only adds files, and opens nothing for reading.</summary>
    public bool IsUpload => UploadLimit > 0;

    public string Access =>
        this switch
        {
            { IsUpload: true } => "upload",
            { IsWritable: true } => "write",
            _ => "read",
        };

    /// <summary>Returns how many more bytes an upload link accepts at the given usage of its directory.</summary>
    public ulong BytesLeft(ulong usage) => UploadLimit - Math.Min(UploadLimit, usage - Math.Min(usage, InitialUsage));

    public bool HasExpired(Instant now) => Expires > 0 && Expires <= now.Seconds;

    public static Share Parse(KeyValuePair<string, string> row)
    {
        var (fields, invariant) = (row.Value.Split(' '), CultureInfo.InvariantCulture);
        return new(
            row.Key,
            uint.Parse(fields[0], invariant),
            new(fields[1] == "file", ulong.Parse(fields[2], invariant)),
            Enum.Parse<ShareKind>(fields[3]),
            uint.Parse(fields[4], invariant),
            fields[5] == "write",
            long.Parse(fields[6], invariant)
        )
        {
            Created = long.Parse(fields[7], invariant),
            Path = Uri.UnescapeDataString(fields[8]),
            PasswordHash = fields.ElementAtOrDefault(9) ?? "",
            UploadLimit = ulong.Parse(fields.ElementAtOrDefault(10) ?? "0", invariant),
            InitialUsage = ulong.Parse(fields.ElementAtOrDefault(11) ?? "0", invariant),
        };
    }

    public string Write() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Owner} {(Entry.IsFile ? "file" : "directory")} {Entry.Id} {Kind} {With} "
                + $"{(IsWritable ? "write" : "read")} {Expires} {Created} {Uri.EscapeDataString(Path)}"
        ) + (HasPassword || IsUpload ? $" {PasswordHash} {UploadLimit} {InitialUsage}" : "");
}
