using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Identifies the contents that a snapshot shows, and names the file that preserves them. Appends keep the name, so of
/// two contents with the same name, the shorter is a prefix of the longer.
/// </summary>
[Wire("preserved-name")]
internal readonly partial record struct PreservedName([Field(1)] FileId File, [Field(2)] uint Generation)
{
    private const int Length = 25;

    public byte Shard => TreeSnapshotIds.ShardOf(File);

    public static PreservedName Of(FileRecord file) => file.Content.Lineage ?? new(file.Id, file.Content.Generation);

    /// <summary>Parses an entry's name. Returns null for a duplicate, whose name has a suffix.</summary>
    public static PreservedName? Parse(string name) =>
        name.Length == Length
        && ulong.TryParse(name.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
        && uint.TryParse(name.AsSpan(17), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? new(new FileId(id), number)
            : null;

    public DirectoryId DirectoryIn(DirectoryId mark) => TreeSnapshotIds.StoreDirectory(mark, Shard);

    /// <summary>Returns the name. Its fixed width makes names sort like the keys of their references.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{File.Value:x16}.{Generation:x8}");
}
