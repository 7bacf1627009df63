using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;

namespace Eos.Api;

/// <summary>What the attributes of a file say of its copy on tape, and of requests to bring it back.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TapeCopy
{
    /// <summary>The version that is on tape.</summary>
    internal const string CopyKey = "sys.archive.copy",
        ArchiveErrorKey = "sys.archive.error",
        RequestsKey = "sys.retrieve.req_id",
        RequestTimeKey = "sys.retrieve.req_time",
        RetrieveErrorKey = "sys.retrieve.error",
        ReleasedKey = "sys.retrieve.released",
        EvictCounterKey = "sys.retrieve.evict_counter";

    /// <summary>Names the bytes: it is another after each change of them.</summary>
    internal static string VersionOf(FileRecord file) => $"{file.Id}.{file.Content.Generation}.{file.Content.Size}";

    /// <summary>The version of this file that a tape has, which may be an earlier one. Null: there is none.</summary>
    internal static string? TapeVersion(this FileRecord file) =>
        file.Attributes.TryGetValue(CopyKey, out var version)
        && version.StartsWith($"{file.Id}.", StringComparison.Ordinal)
            ? version
            : null;

    /// <summary>A tape has the bytes that the file has now.</summary>
    public static bool IsOnTape(this FileRecord file) =>
        file.Attributes.TryGetValue(CopyKey, out var version) && version == VersionOf(file);

    /// <summary>Its bytes are on tape only, as is meant.</summary>
    internal static bool IsOffline(this FileRecord file) =>
        file.Content is { Locations.IsEmpty: true, Size: > 0 } && file.IsOnTape();

    internal static bool IsOnDisk(this FileRecord file) => file.Content.Size == 0 || !file.Content.Locations.IsEmpty;

    /// <summary>The requests that wait for it.</summary>
    internal static string[] Requests(this FileRecord file) =>
        file.Attributes.GetValueOrDefault(RequestsKey, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The requests that have got it on disk, and have not released it.</summary>
    internal static uint Holders(this FileRecord file) =>
        uint.TryParse(file.Attributes.GetValueOrDefault(EvictCounterKey), CultureInfo.InvariantCulture, out var n)
            ? n
            : 0;

    /// <summary>The last requests that have released it while others still hold it.</summary>
    internal static string[] ReleasedRequests(this FileRecord file) =>
        file.Attributes.GetValueOrDefault(ReleasedKey, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The attributes when its bytes have come back: those who waited hold it.</summary>
    internal static ImmutableSortedDictionary<string, string> AfterRetrieve(FileRecord file) =>
        file
            .Attributes.RemoveRange([RequestsKey, RequestTimeKey, RetrieveErrorKey])
            .SetItem(EvictCounterKey, file.Requests().Length.ToString(CultureInfo.InvariantCulture));

    /// <summary>The attributes of a file that takes its place.</summary>
    internal static ImmutableSortedDictionary<string, string> AfterOverwrite(
        ImmutableSortedDictionary<string, string> old
    ) => old.ContainsKey(CopyKey) ? old.RemoveRange(old.Keys.Where(IsOfTape).ToList()) : old;

    private static bool IsOfTape(string key) =>
        key.StartsWith("sys.archive.", StringComparison.Ordinal)
        || key.StartsWith("sys.retrieve.", StringComparison.Ordinal);
}

/// <summary>What happens to a file and its copy on tape. Append only.</summary>
internal enum TapeStep
{
    /// <summary>A request, whose id is the text, wants it on disk.</summary>
    Stage = 1,

    /// <summary>That request does not any more.</summary>
    Abort = 2,

    /// <summary>One holder releases it; after the last its bytes leave the disks. The text may be its id.</summary>
    Evict = 3,

    /// <summary>Its bytes leave the disks, whoever holds it.</summary>
    EvictNow = 4,

    /// <summary>The version in the text is on tape.</summary>
    Archived = 5,

    /// <summary>The text says why.</summary>
    ArchiveFailed = 6,

    /// <inheritdoc cref="ArchiveFailed"/>
    RetrieveFailed = 7,
}
