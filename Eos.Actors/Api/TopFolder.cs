using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>A home, a team's directory or a shared entry in a <see cref="TopFolder"/>.</summary>
/// <param name="Name">Its path in the top folder, such as <c>/teams/lab</c>.</param>
/// <param name="Path">Its path in the namespace.</param>
internal sealed record TopFolderItem(string Name, string Path, bool IsFile)
{
    /// <summary>The <see cref="SyncState.Tag"/> of the entry, or empty if it was not requested.</summary>
    public string Tag { get; init; } = "";

    /// <summary>The bytes at or below the entry, or 0 if the tag was not requested.</summary>
    public ulong Size { get; init; }

    /// <summary>Returns the name of a path at or below this item, or null for any other path.</summary>
    public string? NameOf(string path) => TopFolder.IsWithin(path, Path) ? Name + path[Path.Length..] : null;
}

/// <summary>
/// The view in which mounts and WebDAV show one user's home, teams and received shares. It is not stored and gives no
/// access, because all requests use the items' real paths. The name of the top folder itself is empty.
/// </summary>
internal sealed class TopFolder(IReadOnlyList<TopFolderItem> items)
{
    public const string Home = "/home",
        Teams = "/teams",
        Shared = "/shared";

    private static readonly uint ReadOnlyMode = Modes.Parse("555");

    /// <summary>The name of the history of the instance's data, which only sync clients get. Otherwise null.</summary>
    public string? Epoch { get; private init; }

    public IReadOnlyList<TopFolderItem> Items => items;

    /// <summary>
    /// Whether the instance has been restored, or has had a mirror promoted. Only sync clients get it.
    /// </summary>
    public bool IsRestored { get; private init; }

    /// <summary>The instance's format, which only sync clients get. Otherwise 0.</summary>
    public int Format { get; private init; }

    /// <summary>Parses the response to <c>share top</c>.</summary>
    public static TopFolder Of(Report report) =>
        new([.. report.Records.Select(ItemOf)])
        {
            Epoch = report.Lines.FirstOrDefault(),
            Format = Digits.Parse<int>(report.Lines.ElementAtOrDefault(1)) ?? 0,
            IsRestored = report.Lines.ElementAtOrDefault(2) == bool.TrueString,
        };

    public static bool IsWithin(string path, string top) =>
        path.StartsWith(top, StringComparison.Ordinal) && (path.Length == top.Length || path[top.Length] == '/');

    /// <summary>Describes one of the folders that only group items.</summary>
    public static Entry DescribeFolder(string name, Instant now) =>
        new(name, EntryKind.Directory, 0, new(ReadOnlyMode, default, Times.At(now), false), 0, 1, Checksum.None);

    /// <summary>Returns the item at or above a name, or null.</summary>
    public TopFolderItem? Find(string name) => items.FirstOrDefault(item => IsWithin(name, item.Name));

    /// <summary>Returns the name of a path in the outermost item that contains it, or null if none does.</summary>
    public string? NameOf(string path) =>
        items.Where(item => IsWithin(path, item.Path)).MinBy(item => item.Path.Length)?.NameOf(path);

    /// <summary>Checks for a folder that only groups items.</summary>
    public bool IsFolder(string name) => name is Teams or Shared || ChildrenOf(name).Any();

    /// <summary>Returns the tag of a folder that only groups items, which is made from theirs.</summary>
    public string TagOf(string folder)
    {
        var members = items.Where(item => IsWithin(item.Name, folder)).Select(item => $"{item.Name}\0{item.Tag}");
        return MirrorKeys.Digest(string.Join('\0', members.Order(StringComparer.Ordinal).Prepend(Epoch)));
    }

    /// <summary>Returns the bytes below a folder that only groups items.</summary>
    public ulong SizeOf(string folder) =>
        items.Where(item => IsWithin(item.Name, folder)).Aggregate(0ul, (sum, item) => sum + item.Size);

    public IEnumerable<string> ChildrenOf(string folder) =>
        items
            .Select(item => item.Name)
            .Concat([Teams, Shared])
            .Where(name => name != folder && IsWithin(name, folder))
            .Select(name => name[folder.Length..].Split('/')[1])
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static TopFolderItem ItemOf(AdminRecord row) =>
        new(row["name"]!, row["path"]!, row["type"] == "file")
        {
            Tag = row["tag"] ?? "",
            Size = Digits.Parse<ulong>(row["size"]) ?? 0,
        };
}
