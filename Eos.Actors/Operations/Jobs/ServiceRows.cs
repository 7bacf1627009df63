using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Views;

namespace Eos.Operations;

/// <summary>
/// What services keep in the group: rows of indexes that only the master writes, and every gateway reads. Stored; the
/// keys never change.
/// <code>
///   index      key                   value
///   services   service               its <see cref="ServiceStatus"/>
///   passes     service, source       a <see cref="PassRecord"/>
///   jobs       service, file, slot   a <see cref="StoredJob"/>
///   findings   file, filesystem      what is wrong with that copy
///   strays     file, filesystem      the category of a copy that the namespace does not name
///   absences   filesystem            since when it is away; 0: it is not
/// </code>
/// </summary>
internal static class ServiceRows
{
    public const string Services = "services";
    public const string Passes = "passes";
    public const string Jobs = "jobs";
    public const string Findings = "findings";
    public const string Strays = "strays";
    public const string Absences = "absences";

    /// <summary>The number of findings per read, which is more than a single file can have.</summary>
    private const int FindingsPerRead = 256;

    /// <summary>Returns the prefix of all keys of a service.</summary>
    public static byte[] Key(string service) => Encoding.UTF8.GetBytes(service + "/");

    public static byte[] Key(string service, string source) => Encoding.UTF8.GetBytes($"{service}/{source}");

    public static byte[] Key(string service, FileId file, string slot) =>
        [.. Key(service), .. NamespaceIndex.Key(file), .. Encoding.UTF8.GetBytes(slot)];

    public static byte[] Key(FileId file, FsId fs) => [.. NamespaceIndex.Key(file), .. NamespaceIndex.Key(fs)];

    public static (FileId File, Finding Finding) FindingOf(KvRow row) =>
        (
            new FileId(BinaryPrimitives.ReadUInt64BigEndian(row.Key.Span)),
            new Finding(NamespaceIndex.FsOf(row.Key.Span[8..]), (CopyFault)row.Value.Span[0])
        );

    public static byte[] Encode<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value);

    public static T Decode<T>(KvRow row) => JsonSerializer.Deserialize<T>(row.Value.Span)!;

    /// <summary>Reads the recorded faults of one file's copies.</summary>
    public static async Task<ImmutableArray<Finding>> ReadFindingsAsync(IOperationContext context, FileId file) =>
        [
            .. (await context.ReadRowsAsync(Findings, NamespaceIndex.Key(file), default, FindingsPerRead))?.Rows.Select(
                row => FindingOf(row).Finding
            )
                ?? [],
        ];

    /// <summary>Reads the findings of several files. Findings are rare, so one read usually returns them all.</summary>
    public static async Task<ILookup<FileId, Finding>> ReadFindingsAsync(
        IOperationContext context,
        IEnumerable<FileId> files
    )
    {
        List<(FileId File, Finding Finding)> found = [];
        var left = files.Order().ToList();
        while (
            left.Count > 0
            && await context.ReadRowsAsync(Findings, default, NamespaceIndex.Key(left[0]), FindingsPerRead) is { } page
        )
        {
            var rows = page.Rows.Select(FindingOf).ToList();
            var cut = page.More ? rows[^1].File.Value : ulong.MaxValue; // The last file may have more rows.
            found.AddRange(rows.Where(row => row.File.Value < cut));
            left.RemoveAll(file => file.Value < cut);
        }

        return found.ToLookup(row => row.File, row => row.Finding);
    }

    /// <summary>Reads the status of all services. Returns null if the instance stores no index rows.</summary>
    public static async Task<ImmutableArray<ServiceStatus>?> ReadServicesAsync(IOperationContext context) =>
        (await context.ReadRowsAsync(Services, default, default, byte.MaxValue))
            ?.Rows.Select(Decode<ServiceStatus>)
            .ToImmutableArray();
}

/// <summary>The status of a service, as last stored by the master. The counters survive a change of master.</summary>
/// <param name="State"><c>off</c>, <c>paused</c>, <c>idle</c> or <c>running</c>.</param>
internal sealed record ServiceStatus(string Name, string State)
{
    /// <summary>The number of files that the service's passes still have to check, as far as known.</summary>
    public ulong Queued { get; init; }

    public ulong Running { get; init; }

    public ulong Done { get; init; }

    public ulong Failed { get; init; }

    public ulong Bytes { get; init; }

    /// <summary>The recent rate at which files were checked, in files per second.</summary>
    public double FileRate { get; init; }

    public double ByteRate { get; init; }

    /// <summary>A sample of the running jobs.</summary>
    public ImmutableArray<JobNote> Jobs { get; init; } = [];

    /// <summary>The most recent failures, oldest first, at most one per file.</summary>
    public ImmutableArray<JobNote> Failures { get; init; } = [];

    /// <summary>The counters from the service's most recent passes.</summary>
    public ImmutableSortedDictionary<string, long> Counts { get; init; } =
        ImmutableSortedDictionary<string, long>.Empty;
}

/// <param name="At">Unix time, in seconds.</param>
/// <param name="Text">A description of the job, or the reason why it failed.</param>
internal sealed record JobNote(long At, ulong File, string Source, string Text, Errno Why);

/// <summary>The progress of a pass over a file source, and the counters of the previous pass.</summary>
internal sealed record PassRecord
{
    /// <summary>The position of the current pass, or null if no pass is running.</summary>
    public byte[]? Cursor { get; init; }

    public ulong Seen { get; init; }

    /// <summary>The Unix time, in seconds, at which the last pass ended, or 0 if none has.</summary>
    public long Ended { get; init; }

    public Dictionary<string, long> Counts { get; init; } = [];

    public Dictionary<string, long> LastCounts { get; init; } = [];
}
