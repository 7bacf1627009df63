using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>An entry of a listed directory. A subdirectory has only its name, as it describes itself.</summary>
/// <param name="Id">The id of a directory, or the inode of a file. Both are the same in every backup.</param>
/// <param name="Changed">The time of the last change, in nanoseconds since 1970.</param>
internal sealed record BackupItem(BackupEntry Entry, ulong Id, long Changed)
{
    /// <summary>The request that lists a subdirectory, or null for a file.</summary>
    public BackupQuery? Query { get; init; }

    /// <summary>The path from which a file's contents are read, or null for a directory.</summary>
    public string? Path { get; init; }
}

/// <summary>Requests a page of a directory.</summary>
internal sealed record BackupQuery(ulong Directory)
{
    /// <summary>The epochs of the snapshots to read, by the marks of their trees. Other trees are read live.</summary>
    public Dictionary<ulong, ulong>? Snapshots { get; init; }

    /// <summary>For a version directory, the epoch of the snapshot that shows its file, or 0 for all.</summary>
    public ulong VersionsUpTo { get; init; }

    /// <summary>For a version directory, the id of the contents that the snapshot shows as the file itself.</summary>
    public ulong CurrentVersion { get; init; }

    public bool IsOfVersions { get; init; }

    /// <summary>The only name to look up in a live directory, or null to list all.</summary>
    public string? Name { get; init; }

    /// <summary>Whether the current entries have been listed, and the versions follow.</summary>
    public bool IsInHistory { get; init; }

    public string After { get; init; } = "";
}

/// <param name="Next">The request for the next page, or null after the last one.</param>
internal sealed record BackupPage(BackupDirectory Directory, List<BackupItem> Items, BackupQuery? Next);

/// <summary>The instance's top directory, and its trees with snapshots.</summary>
internal sealed record BackupScope(string Path, ulong Top, string Store, List<BackupTree> Trees);

/// <param name="Epoch">The epoch of the snapshot <see cref="BackupNames.Snapshot"/>, or 0 if there is none.</param>
internal sealed record BackupTree(string Path, ulong Mark, ulong Epoch);

/// <summary>The closed directory in which a restore collects its files.</summary>
internal sealed record BackupStaging(string Path, ulong Id);

/// <summary>Gives restored entries their names and properties.</summary>
/// <param name="Store">The <see cref="BackupDirectory.Store"/> of their manifest.</param>
/// <param name="From">The staged directory that holds the entries.</param>
/// <param name="To">The directory that is to hold them, which may be the same.</param>
internal sealed record BackupAdoption(string Store, ulong From, ulong To, List<BackupMove> Entries);

/// <param name="Source">The entry's name in the staged directory, or empty for a directory that stays.</param>
internal sealed record BackupMove(string Source, BackupEntry Entry)
{
    /// <summary>The id of a directory, whose entries have been adopted.</summary>
    public ulong Id { get; init; }

    /// <inheritdoc cref="BackupDirectory.Quota"/>
    public string? Quota { get; init; }
}

/// <param name="Error">The reason why an entry has not been adopted, or null.</param>
/// <param name="Shares">The ids of its former shares that its owner can resume.</param>
internal sealed record BackupOutcome(string? Error, string[] Shares);

/// <summary>Encodes the records of a backup, and the requests and responses of the <c>backup</c> verbs.</summary>
internal static class BackupJson
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = true,
    };

    public static string Write<T>(T value) => JsonSerializer.Serialize(value, Options);

    /// <exception cref="EosException">EBADMSG: the text is not such a record.</exception>
    public static T Read<T>(string text)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(text, Options) ?? throw new JsonException("the record is null");
        }
        catch (JsonException damaged)
        {
            throw new EosException(Errno.BadMessage, $"a record of the backup is damaged: {damaged.Message}");
        }
    }
}
