using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Workflows;

namespace Eos.Scheduling;

/// <summary>
/// The options that a client passes when it opens a file, as EOS query keys such as <c>eos.layout.nstripes=2</c>.
/// Unrelated keys are ignored.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RequestOptions
{
    /// <summary>The options of a request that specifies nothing.</summary>
    public static readonly RequestOptions None = new();

    private const string Prefix = "eos.";

    /// <summary>The keys that describe uploaded content: those of EOS and their XRootD equivalents.</summary>
    private static readonly HashSet<string> ContentKeys =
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

    /// <summary>The requested layout settings, by name: layout, nstripes, checksum and blocksize.</summary>
    public ImmutableDictionary<string, string> Layout { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The requested space, or null to use the directory's or the instance's.</summary>
    public string? Space { get; init; }

    public string? Group { get; init; }

    public PlacementPolicy? Placement { get; init; }

    /// <summary>The space to reserve, in bytes.</summary>
    public ulong? Booking { get; init; }

    /// <summary>The announced size of the upload, in bytes. The upload fails if its size differs.</summary>
    public ulong? TargetSize { get; init; }

    /// <summary>The number of versions to keep on overwrite, or null to use the directory's setting.</summary>
    public int? Versions { get; init; }

    /// <summary>The filesystems not to use.</summary>
    public ImmutableArray<FsId> Excluded { get; init; } = [];

    /// <summary>The only filesystem to read from.</summary>
    public FsId? Forced { get; init; }

    /// <summary>The expected checksum, or empty for any. Compared only with the file's own checksum type.</summary>
    public string Checksum { get; init; } = "";

    /// <summary>The type of <see cref="Checksum"/>, or null for the file's type.</summary>
    public ChecksumType? ChecksumType { get; init; }

    /// <summary>The modification time to set, or null for the time of the upload.</summary>
    public Instant? Modified { get; init; }

    /// <summary>The max rate in MB/s, or null to use the policy of the space and the directory.</summary>
    public string? Bandwidth { get; init; }

    /// <summary>EOS's <c>iotype</c>, which sets how the file is written.</summary>
    public string? IoType { get; init; }

    /// <summary>The workflow for the file's events, or null for the default workflow.</summary>
    internal string? Workflow { get; init; }

    /// <summary>Whether the tape system is restoring the contents of an existing file.</summary>
    internal bool IsInjection { get; init; }

    /// <summary>Whether to bypass directory and space policies, which only privileged callers may do.</summary>
    public bool NoForce { get; init; }

    /// <summary>Whether the client's checksum type overrides directory and space policies.</summary>
    public bool ChecksumNoForce { get; init; }

    /// <summary>Checks whether a query key may be a request option.</summary>
    public static bool IsKey(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) || ContentKeys.Contains(key);

    /// <summary>Parses the options of a read, ignoring the keys that describe uploaded content.</summary>
    public static (RequestOptions Options, Refusal? Refusal) ParseToRead(
        IEnumerable<KeyValuePair<string, string>> query
    ) => Parse(query.Where(pair => !ContentKeys.Contains(pair.Key)));

    /// <summary>Parses the options in a query. Fails with EINVAL if a value is invalid.</summary>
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
                refusal ??= new Refusal(Errno.Invalid, $"{key}: '{value}' is not a valid value");
        }
        return (options, refusal);
    }

    /// <summary>Returns an error if the size of an upload contradicts the announced one.</summary>
    internal Refusal? ValidateSize(ulong? size) =>
        TargetSize is { } target && size is not null && target != size
            ? new Refusal(Errno.Invalid, $"eos.targetsize is {target} bytes, but the upload has {size} bytes")
            : null;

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
            "eos.bookingsize" => Digits.Parse<ulong>(value) is { } booking ? options with { Booking = booking } : null,
            "eos.versioning" => Digits.TryParse(value, out int versions) ? options with { Versions = versions } : null,
            "eos.targetsize" => Digits.Parse<ulong>(value) is { } target ? options with { TargetSize = target } : null,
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

    /// <summary>Checks that the two checksum keys have the same value if both are present.</summary>
    private static bool Agree(string earlier, string value) =>
        earlier.Length == 0 || earlier.Equals(value, StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses Unix seconds with an optional fraction of up to nine digits.</summary>
    private static Instant? Time(string value)
    {
        var parts = value.Split('.');
        return
            parts.Length <= 2
            && Digits.TryParse(parts[0], out uint seconds)
            && Digits.TryParse(
                parts.Length == 2 && parts[1].Length <= 9 ? parts[1].PadRight(9, '0')
                    : parts.Length == 2 ? "no"
                    : "0",
                out uint rest
            )
            ? new Instant(seconds * 1_000_000_000L + rest)
            : null;
    }

    private static ImmutableArray<FsId>? Filesystems(string value)
    {
        var parts = value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return parts.All(w => Digits.TryParse(w, out uint _))
            ? [.. parts.Select(w => new FsId(uint.Parse(w, CultureInfo.InvariantCulture)))]
            : null;
    }
}
