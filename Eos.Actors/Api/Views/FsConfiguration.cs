using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Holds the settings that administrators configured for one filesystem, as strings under EOS's keys. They are stored
/// as `id#key` in the configuration section `fs`.
/// </summary>
public sealed record FsConfiguration(ImmutableSortedDictionary<string, string> Values)
{
    /// <summary>The configuration section that stores filesystem settings.</summary>
    public const string Section = "fs";

    /// <summary>The keys that register a filesystem. Only <c>fs add</c>, <c>mv</c> and <c>rm</c> set them.</summary>
    public const string UuidKey = "uuid",
        HostKey = "hostport",
        PathKey = "path",
        GroupKey = "schedgroup",
        UnregisteredKey = "unregistered";

    /// <summary>The keys that the filesystem itself applies.</summary>
    public const string StatusKey = "configstatus",
        HeadroomKey = "headroom",
        GeotagKey = "forcegeotag";

    public static readonly FsConfiguration None = new(
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
    );

    private static readonly Dictionary<string, FstProtocol.ConfigStatus> StatusByName = new()
    {
        ["off"] = FstProtocol.ConfigStatus.Off,
        ["empty"] = FstProtocol.ConfigStatus.Empty,
        ["draindead"] = FstProtocol.ConfigStatus.DrainDead,
        ["groupdrain"] = FstProtocol.ConfigStatus.GroupDrain,
        ["drain"] = FstProtocol.ConfigStatus.Drain,
        ["ro"] = FstProtocol.ConfigStatus.ReadOnly,
        ["wo"] = FstProtocol.ConfigStatus.WriteOnce,
        ["rw"] = FstProtocol.ConfigStatus.ReadWrite,
    };

    public string this[string key] => Values.GetValueOrDefault(key, "");

    /// <summary>The configured status, or null to use the status that the filesystem started with.</summary>
    public FstProtocol.ConfigStatus? Status => IsUnregistered ? FstProtocol.ConfigStatus.Off : Parse(this[StatusKey]);

    /// <summary>The number of bytes to keep free, or null to use the value the filesystem started with.</summary>
    public ulong? Headroom => ByteCount.Parse(this[HeadroomKey]);

    /// <summary>Whether <c>fs rm</c> has hidden the filesystem until <c>fs add</c> adds the same id again.</summary>
    public bool IsUnregistered => this[UnregisteredKey] == "1";

    /// <summary>Parses EOS's name of a status. Returns null if the name is unknown.</summary>
    public static FstProtocol.ConfigStatus? Parse(string word) =>
        StatusByName.TryGetValue(word, out var status) ? status : null;

    /// <summary>Returns EOS's name for the configured status.</summary>
    public static string WordOf(FstProtocol.ConfigStatus status) =>
        StatusByName.FirstOrDefault(w => w.Value == status).Key ?? "unknown";

    /// <summary>Returns EOS's name for the boot status.</summary>
    public static string WordOf(FstProtocol.BootStatus status) =>
        status switch
        {
            FstProtocol.BootStatus.OperationError => "opserror",
            FstProtocol.BootStatus.BootFailure => "bootfailure",
            FstProtocol.BootStatus.BootSent => "bootsent",
            FstProtocol.BootStatus.Booting => "booting",
            FstProtocol.BootStatus.Booted => "booted",
            _ => "down",
        };

    /// <summary>Returns the key under which a filesystem's setting is stored in <see cref="Section"/>.</summary>
    public static string KeyOf(FsId fs, string key) => $"{fs}#{key}";
}
