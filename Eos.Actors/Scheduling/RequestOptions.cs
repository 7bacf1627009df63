using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Workflows;

namespace Eos.Scheduling;

/// <summary>
/// What a client asks for when it opens a file, in the keys that EOS puts behind `?` (`eos.layout.nstripes=2`). Keys of
/// others are left alone.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RequestOptions
{
    /// <summary>Nothing is asked for.</summary>
    public static readonly RequestOptions None = new();

    private const string Prefix = "eos.";

    /// <summary>What is said of bytes that come: EOS's keys, and those of XRootD that mean the same.</summary>
    private static readonly HashSet<string> OfContent =
    [
        "eos.checksum",
        "eos.checksumtype",
        "eos.targetsize",
        "cks.value",
        "cks.type",
    ];

    private static readonly Dictionary<string, string> LayoutNames = new()
    {
        ["eos.layout.type"] = "layout",
        ["eos.layout.nstripes"] = "nstripes",
        ["eos.layout.checksum"] = "checksum",
        ["eos.layout.blocksize"] = "blocksize",
    };

    /// <summary>By the names that attributes have behind `forced.`: layout, nstripes, checksum, blocksize.</summary>
    public ImmutableDictionary<string, string> Layout { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Null: as the directory or the instance says.</summary>
    public string? Space { get; init; }

    public string? Group { get; init; }

    public PlacementPolicy? Placement { get; init; }

    /// <summary>Bytes to reserve.</summary>
    public ulong? Booking { get; init; }

    /// <summary>Bytes that will come: the promise is kept or the upload fails.</summary>
    public ulong? TargetSize { get; init; }

    /// <summary>What is replaced becomes a version, and so many stay; null: as the directory says.</summary>
    public int? Versions { get; init; }

    /// <summary>Filesystems not to use.</summary>
    public ImmutableArray<FsId> Excluded { get; init; } = [];

    /// <summary>The only filesystem to read from.</summary>
    public FsId? Forced { get; init; }

    /// <summary>The bytes must have this checksum; empty: any. Compared with the file's own type only.</summary>
    public string Checksum { get; init; } = "";

    /// <summary>The type of <see cref="Checksum"/>; null: the file's.</summary>
    public ChecksumType? ChecksumType { get; init; }

    /// <summary>The modification time that the file gets; null: the moment of the upload.</summary>
    public Instant? Modified { get; init; }

    /// <summary>MB/s at most; null: as space and directory say.</summary>
    public string? Bandwidth { get; init; }

    /// <summary>EOS's word of how the file is written.</summary>
    public string? IoType { get; init; }

    /// <summary>The workflow of the file's events; null: the default one.</summary>
    internal string? Workflow { get; init; }

    /// <summary>The tape system brings back the bytes of the file that has the name.</summary>
    internal bool IsInjection { get; init; }

    /// <summary>Root's wish to pass by what directories and spaces say.</summary>
    public bool NoForce { get; init; }

    /// <summary>The checksum's type stays the client's.</summary>
    public bool ChecksumNoForce { get; init; }

    /// <summary>Whether a key is one of those that may ask for something here.</summary>
    public static bool IsKey(string key) => key.StartsWith(Prefix, StringComparison.Ordinal) || OfContent.Contains(key);

    /// <summary>As <see cref="Parse"/>, for who reads: what is said of bytes that come is left alone.</summary>
    public static (RequestOptions Options, Refusal? Refusal) ParseToRead(
        IEnumerable<KeyValuePair<string, string>> query
    ) => Parse(query.Where(pair => !OfContent.Contains(pair.Key)));

    /// <summary>Refused with EINVAL: values that say nothing.</summary>
    public static (RequestOptions Options, Refusal? Refusal) Parse(IEnumerable<KeyValuePair<string, string>> query)
    {
        var options = None;
        var refusal = default(Refusal);
        foreach (var (key, value) in query)
        {
            if (!IsKey(key) || value.Length == 0)
                continue;
            refusal ??= Encryption.ValidateOption(key, value);
            if (LayoutNames.TryGetValue(key, out var name))
                options = options with { Layout = options.Layout.SetItem(name, value) };
            else if (With(options, key, value) is { } next)
                options = next;
            else
                refusal ??= new Refusal(Errno.Invalid, $"{key}: '{value}' says nothing");
        }
        return (options, refusal);
    }

    private static RequestOptions? With(RequestOptions options, string key, string value) =>
        key switch
        {
            "eos.space" => options with { Space = value },
            "eos.workflow" => WorkflowNames.IsName(value) ? options with { Workflow = value } : null,
            "eos.injection" => value is "0" or "1" ? options with { IsInjection = value == "1" } : null,
            "eos.group" => options with { Group = value },
            "eos.placementpolicy" => PlacementPolicy.Parse(value) is { } policy
                ? options with
                {
                    Placement = policy,
                }
                : null,
            "eos.bookingsize" => Number(value) is { } booking ? options with { Booking = booking } : null,
            "eos.versioning" => int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var versions)
                ? options with
                {
                    Versions = versions,
                }
                : null,
            "eos.targetsize" => Number(value) is { } target ? options with { TargetSize = target } : null,
            "eos.excludefsid" => Filesystems(value) is { } excluded ? options with { Excluded = excluded } : null,
            "eos.force.fsid" => Filesystems(value) is [var forced] ? options with { Forced = forced } : null,
            "eos.checksum" or "cks.value" => Agree(options.Checksum, value) ? options with { Checksum = value } : null,
            "eos.checksumtype" or "cks.type" => ChecksumNames.TryParse(value, out var type)
                ? options with
                {
                    ChecksumType = type,
                }
                : null,
            GatewayProtocol.ModifiedOption => Time(value) is { } time ? options with { Modified = time } : null,
            IoPolicy.BandwidthKey => IoPolicy.Check("bandwidth", value) is null
                ? options with
                {
                    Bandwidth = value,
                }
                : null,
            IoPolicy.TypeKey => IoPolicy.Check("iotype", value) is null ? options with { IoType = value } : null,
            "eos.layout.noforce" => options with { NoForce = value == "1" },
            "eos.checksum.noforce" => options with { ChecksumNoForce = value == "1" },
            _ => options,
        };

    /// <summary>Both keys may be there, with the same value.</summary>
    private static bool Agree(string earlier, string value) =>
        earlier.Length == 0 || earlier.Equals(value, StringComparison.OrdinalIgnoreCase);

    /// <summary>Seconds since 1970, and behind a point up to nine digits of nanoseconds.</summary>
    private static Instant? Time(string value)
    {
        var parts = value.Split('.');
        return
            parts.Length <= 2
            && uint.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            && uint.TryParse(
                parts.Length == 2 && parts[1].Length <= 9 ? parts[1].PadRight(9, '0')
                    : parts.Length == 2 ? "no"
                    : "0",
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var rest
            )
            ? new Instant(seconds * 1_000_000_000L + rest)
            : null;
    }

    private static ulong? Number(string value) =>
        ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static ImmutableArray<FsId>? Filesystems(string value)
    {
        var parts = value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return parts.All(w => uint.TryParse(w, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            ? [.. parts.Select(w => new FsId(uint.Parse(w, CultureInfo.InvariantCulture)))]
            : null;
    }
}
