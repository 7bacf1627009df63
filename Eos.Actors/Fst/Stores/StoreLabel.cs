using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The file <c>.eosstore</c>, which holds the id of a disk's metadata store and a copy of the disk's fsid and uuid,
/// with a checksum. Its methods throw <see cref="DiskFault"/>.
/// </summary>
internal sealed record StoreLabel(string Store, FsId Id, string Uuid)
{
    private const string FileName = ".eosstore";

    /// <summary>The position of the store when the disk's node last started.</summary>
    public StorePosition Position { get; init; }

    /// <summary>Reads the label of a disk. Returns null if the file is missing or damaged.</summary>
    public static StoreLabel? Read(FolderDisk disk)
    {
        var bytes = DiskFault.Guard(() => disk.Volume.ReadFile(Path.Combine(disk.Root, FileName)));
        var text = Encoding.UTF8.GetString(bytes ?? []);
        if (
            text.Split(' ').Select(field => field.Split('=')[^1]).ToList()
                is not [var store, var fsid, var uuid, var groupText, var versionText, _]
            || !uint.TryParse(fsid, CultureInfo.InvariantCulture, out var id)
            || !uint.TryParse(groupText, CultureInfo.InvariantCulture, out var group)
            || !ulong.TryParse(versionText, CultureInfo.InvariantCulture, out var version)
        )
            return null;

        var label = new StoreLabel(store, new FsId(id), uuid) { Position = new StorePosition(group, version) };
        return label.ToText() == text ? label : null;
    }

    public void Write(FolderDisk disk) =>
        DiskFault.Guard(() =>
        {
            disk.CheckLabel();
            disk.Volume.WriteFile(Path.Combine(disk.Root, FileName), Encoding.UTF8.GetBytes(ToText()));
        });

    private string ToText()
    {
        var fields = $"store={Store} fsid={Id} uuid={Uuid} group={Position.Group} version={Position.Version}";
        return $"{fields} crc32c={Castagnoli.Compute(Encoding.UTF8.GetBytes(fields)):x8}\n";
    }
}

/// <summary>A point in the history of a metadata store. The default value precedes all others.</summary>
/// <param name="Group">A hash of <c>eos.qdb.cluster</c>. A restore changes it and starts a new history.</param>
/// <param name="Version">The version of the store's configuration, which each node start increments.</param>
internal readonly record struct StorePosition(uint Group, ulong Version)
{
    public static StorePosition Create(string cluster, ulong version) =>
        new(Castagnoli.Compute(Encoding.UTF8.GetBytes(cluster)), version);

    public bool IsAfter(StorePosition other) => Group == other.Group && Version > other.Version;
}
