using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;

namespace Eos.Api;

/// <summary>Reads and updates the attributes that track a file's tape copy and its retrieve requests.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TapeCopy
{
    /// <summary>The tape attribute keys. <c>CopyKey</c> holds the version of the file that is on tape.</summary>
    internal const string CopyKey = "sys.archive.copy",
        ArchiveErrorKey = "sys.archive.error",
        RequestsKey = "sys.retrieve.req_id",
        RequestTimeKey = "sys.retrieve.req_time",
        RetrieveErrorKey = "sys.retrieve.error",
        ReleasedKey = "sys.retrieve.released",
        EvictCounterKey = "sys.retrieve.evict_counter";

    /// <summary>Returns an id of the file's contents, which changes whenever the contents change.</summary>
    internal static string VersionOf(FileRecord file) => $"{file.Id}.{file.Content.Generation}.{file.Content.Size}";

    /// <summary>Returns the version of the file on tape, which may be outdated, or null if there is none.</summary>
    internal static string? TapeVersion(this FileRecord file) =>
        file.Attributes.TryGetValue(CopyKey, out var version)
        && version.StartsWith($"{file.Id}.", StringComparison.Ordinal)
            ? version
            : null;

    /// <summary>Checks whether the current contents of the file are on tape.</summary>
    public static bool IsOnTape(this FileRecord file) =>
        file.Attributes.TryGetValue(CopyKey, out var version) && version == VersionOf(file);

    /// <summary>Checks whether the file's contents are intentionally stored only on tape.</summary>
    internal static bool IsOffline(this FileRecord file) =>
        file.Content is { Locations.IsEmpty: true, Size: > 0 } && file.IsOnTape();

    internal static bool IsOnDisk(this FileRecord file) => file.Content.Size == 0 || !file.Content.Locations.IsEmpty;

    /// <summary>Returns the ids of the stage requests that are waiting for the file.</summary>
    internal static string[] Requests(this FileRecord file) =>
        file.Attributes.GetValueOrDefault(RequestsKey, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the number of requests that have staged the file to disk and not released it.</summary>
    internal static uint HolderCount(this FileRecord file) =>
        uint.TryParse(file.Attributes.GetValueOrDefault(EvictCounterKey), CultureInfo.InvariantCulture, out var n)
            ? n
            : 0;

    /// <summary>Returns the latest requests that have released the file while others still hold it.</summary>
    internal static string[] ReleasedRequests(this FileRecord file) =>
        file.Attributes.GetValueOrDefault(ReleasedKey, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the attributes after a retrieval, in which the waiting requests become holders.</summary>
    internal static ImmutableSortedDictionary<string, string> AfterRetrieve(FileRecord file) =>
        file
            .Attributes.RemoveRange([RequestsKey, RequestTimeKey, RetrieveErrorKey])
            .SetItem(EvictCounterKey, file.Requests().Length.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the attributes without the tape state, for a file that overwrites the old one.</summary>
    internal static ImmutableSortedDictionary<string, string> AfterOverwrite(
        ImmutableSortedDictionary<string, string> old
    ) => old.ContainsKey(CopyKey) ? old.RemoveRange(old.Keys.Where(IsTapeKey).ToList()) : old;

    private static bool IsTapeKey(string key) =>
        key.StartsWith("sys.archive.", StringComparison.Ordinal)
        || key.StartsWith("sys.retrieve.", StringComparison.Ordinal);
}

/// <summary>An event in the tape lifecycle of a file. New values may only be appended.</summary>
internal enum TapeStep
{
    /// <summary>Requests that the file be brought to disk. The text argument is the request id.</summary>
    Stage = 1,

    /// <summary>Cancels a stage request.</summary>
    Abort = 2,

    /// <summary>Releases one hold; the last release evicts the file. The text may be the request id.</summary>
    Evict = 3,

    /// <summary>Evicts the file from disk regardless of any holds.</summary>
    EvictNow = 4,

    /// <summary>Records that the version named in the text argument is on tape.</summary>
    Archived = 5,

    /// <summary>Records a failed tape operation. The text argument is the reason.</summary>
    ArchiveFailed = 6,

    /// <inheritdoc cref="ArchiveFailed"/>
    RetrieveFailed = 7,
}
