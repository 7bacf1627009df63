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
    /// <summary>Where the configuration of filesystems lies.</summary>
    public const string Section = "fs";

    /// <summary>The keys that give a filesystem its place; set by `fs add`, `fs mv` and `fs rm` only.</summary>
    public const string UuidKey = "uuid",
        HostKey = "hostport",
        PathKey = "path",
        GroupKey = "schedgroup",
        UnregisteredKey = "unregistered";

    /// <summary>Keys that the filesystem itself obeys.</summary>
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

    /// <summary>Null: as the filesystem was started.</summary>
    public FstProtocol.ConfigStatus? Status => IsUnregistered ? FstProtocol.ConfigStatus.Off : Parse(this[StatusKey]);

    /// <summary>Bytes that stay free; null: as the filesystem was started.</summary>
    public ulong? Headroom => ByteCount.Parse(this[HeadroomKey]);

    /// <summary>Taken out of the views by `fs rm`, until `fs add` takes it in again under the same number.</summary>
    public bool IsUnregistered => this[UnregisteredKey] == "1";

    /// <summary>EOS's name for a status; null: it is none.</summary>
    public static FstProtocol.ConfigStatus? Parse(string word) =>
        StatusByName.TryGetValue(word, out var status) ? status : null;

    /// <summary>EOS's word.</summary>
    public static string WordOf(FstProtocol.ConfigStatus status) =>
        StatusByName.FirstOrDefault(w => w.Value == status).Key ?? "unknown";

    /// <summary>EOS's word.</summary>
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

    /// <summary>The key in <see cref="Section"/>.</summary>
    public static string KeyOf(FsId fs, string key) => $"{fs}#{key}";
}
