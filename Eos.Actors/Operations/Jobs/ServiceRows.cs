using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Services;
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

    /// <summary>More than one file has.</summary>
    private const int FindingsAtOnce = 256;

    /// <summary>What all keys of a service begin with.</summary>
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

    /// <summary>What is known to be wrong with the copies of one file.</summary>
    public static async Task<ImmutableArray<Finding>> ReadFindingsAsync(IOperationContext context, FileId file) =>
        [
            .. (await context.ReadRowsAsync(Findings, NamespaceIndex.Key(file), default, FindingsAtOnce))?.Rows.Select(
                row => FindingOf(row).Finding
            )
                ?? [],
        ];

    /// <summary>The same of many. Findings are few, so mostly one reading has all of them.</summary>
    public static async Task<ILookup<FileId, Finding>> ReadFindingsAsync(
        IOperationContext context,
        IEnumerable<FileId> files
    )
    {
        List<(FileId File, Finding Finding)> found = [];
        var left = files.Order().ToList();
        while (
            left.Count > 0
            && await context.ReadRowsAsync(Findings, default, NamespaceIndex.Key(left[0]), FindingsAtOnce) is { } page
        )
        {
            var rows = page.Rows.Select(FindingOf).ToList();
            var cut = page.More ? rows[^1].File.Value : ulong.MaxValue; // that file may have more rows
            found.AddRange(rows.Where(row => row.File.Value < cut));
            left.RemoveAll(file => file.Value < cut);
        }

        return found.ToLookup(row => row.File, row => row.Finding);
    }

    /// <summary>All services; null: the instance keeps no rows.</summary>
    public static async Task<ImmutableArray<ServiceStatus>?> ReadServicesAsync(IOperationContext context) =>
        (await context.ReadRowsAsync(Services, default, default, byte.MaxValue))
            ?.Rows.Select(Decode<ServiceStatus>)
            .ToImmutableArray();
}

/// <summary>How a service is, as the master last stored it. The counts outlast masters.</summary>
/// <param name="State">`off`, `paused`, `idle` or `running`.</param>
internal sealed record ServiceStatus(string Name, string State)
{
    /// <summary>Files that its passes still have to look at, as far as that is known.</summary>
    public ulong Queued { get; init; }

    public ulong Running { get; init; }

    public ulong Done { get; init; }

    public ulong Failed { get; init; }

    public ulong Bytes { get; init; }

    /// <summary>Files a second that it has looked at lately.</summary>
    public double FileRate { get; init; }

    public double ByteRate { get; init; }

    /// <summary>Some of the running jobs.</summary>
    public ImmutableArray<JobNote> Jobs { get; init; } = [];

    /// <summary>The last ones, the oldest first; one for each file.</summary>
    public ImmutableArray<JobNote> Failures { get; init; } = [];

    /// <summary>What its last passes have counted.</summary>
    public ImmutableSortedDictionary<string, long> Counts { get; init; } =
        ImmutableSortedDictionary<string, long>.Empty;
}

/// <param name="At">Seconds since 1970.</param>
/// <param name="Text">What the job does, or why it has failed.</param>
internal sealed record JobNote(long At, ulong File, string Source, string Text, Errno Why);

/// <summary>How far a pass over a source has come, and what the one before it has counted.</summary>
internal sealed record PassRecord
{
    /// <summary>Null: no pass is under way.</summary>
    public byte[]? Cursor { get; init; }

    public ulong Seen { get; init; }

    /// <summary>Seconds since 1970 at which the last pass has ended; 0: none has.</summary>
    public long Ended { get; init; }

    public Dictionary<string, long> Counts { get; init; } = [];

    public Dictionary<string, long> LastCounts { get; init; } = [];
}
