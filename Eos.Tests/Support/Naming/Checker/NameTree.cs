using System.Collections.Immutable;
using System.Text;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// An immutable tree of files and folders with its recent past. A name that has changed keeps its earlier meaning for
/// the calls that started before the change was acknowledged. Files and folders are identified by ids.
/// </summary>
internal sealed class NameTree
{
    private const string Top = "d",
        Removed = "removed";

    public static readonly NameTree Empty = new(ImmutableSortedDictionary.Create<string, Cell>(StringComparer.Ordinal));

    /// <summary>The key FOLDER/NAME holds an id, FILE the contents, and FOLDER its removal.</summary>
    private readonly ImmutableSortedDictionary<string, Cell> _cells;

    private NameTree(ImmutableSortedDictionary<string, Cell> cells) => _cells = cells;

    public static string FileId(string unique) => $"f{unique}";

    public static string FolderId(string unique) => $"d{unique}";

    public static bool IsFile(string? id) => id is ['f', ..];

    public static bool IsFolder(string? id) => id is ['d', ..];

    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    public static string ParentOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    /// <summary>Returns the id that a name has now, or null if the folder has no such entry.</summary>
    public string? EntryAt(string folder, string name) => _cells.GetValueOrDefault($"{folder}/{name}")?.Current;

    /// <summary>Returns what a name has meant since a moment, newest first. Null stands for no entry.</summary>
    public IEnumerable<string?> EntriesAt(string folder, string name, TimeSpan since) =>
        ValuesOf($"{folder}/{name}", since);

    public IEnumerable<string?> ContentsOf(string file, TimeSpan since) => ValuesOf(file, since);

    /// <summary>Returns all names that a folder has ever had.</summary>
    public IEnumerable<string> NamesIn(string folder) =>
        _cells.Keys.Where(key => key.StartsWith($"{folder}/", StringComparison.Ordinal)).Select(NameOf);

    public bool IsEmpty(string folder) => NamesIn(folder).All(name => EntryAt(folder, name) is null);

    /// <summary>Checks whether a folder was removed as empty, so that nothing can be created in it.</summary>
    public bool IsRemoved(string folder) => _cells.ContainsKey(folder);

    /// <summary>
    /// Returns what a path has named since a moment, newest first. Null stands for nothing. As in any file system, the
    /// names of a path are not all resolved at the same moment.
    /// </summary>
    public List<string?> Resolve(string path, TimeSpan since) =>
        path.Length == 0
            ? [Top]
            :
            [
                .. Resolve(ParentOf(path), since)
                    .SelectMany(above => above is null ? [null] : EntriesAt(above, NameOf(path), since))
                    .Distinct(),
            ];

    public IEnumerable<string> FoldersAt(string path, TimeSpan since) =>
        Resolve(path, since).Where(IsFolder).OfType<string>();

    public IEnumerable<string> FilesAt(string path, TimeSpan since) =>
        Resolve(path, since).Where(IsFile).OfType<string>();

    /// <param name="id">The new meaning of the name, or null to remove it.</param>
    public NameTree WithEntry(string folder, string name, string? id, TimeSpan acknowledgedAt) =>
        With($"{folder}/{name}", id, acknowledgedAt);

    public NameTree WithContents(string file, string contents, TimeSpan acknowledgedAt) =>
        With(file, contents, acknowledgedAt);

    public NameTree WithRemoved(string folder) => With(folder, Removed, TimeSpan.MinValue);

    /// <summary>Returns a text that is equal for trees that no call since the given moment can tell apart.</summary>
    public string Describe(TimeSpan since)
    {
        var text = new StringBuilder();
        foreach (var (key, cell) in _cells)
        {
            text.Append(key).Append('=').Append(cell.Current);
            foreach (var (value, until) in cell.Earlier.Where(earlier => earlier.Until > since))
                text.Append(',').Append(value ?? "-").Append('@').Append(until.Ticks);
            text.Append(';');
        }

        return text.ToString();
    }

    private IEnumerable<string?> ValuesOf(string key, TimeSpan since) =>
        _cells.GetValueOrDefault(key) is { } cell
            ? [cell.Current, .. cell.Earlier.Where(earlier => earlier.Until > since).Select(earlier => earlier.Value)]
            : [null];

    /// <summary>An acknowledged change also ends the values that earlier, unanswered changes have replaced.</summary>
    private NameTree With(string key, string? value, TimeSpan acknowledgedAt)
    {
        var old = _cells.GetValueOrDefault(key) ?? new Cell(null, []);
        var earlier = old.Earlier.Select(one => one.Until < acknowledgedAt ? one : (one.Value, acknowledgedAt));
        return new(_cells.SetItem(key, new Cell(value, [(old.Current, acknowledgedAt), .. earlier])));
    }

    private sealed record Cell(string? Current, ImmutableArray<(string? Value, TimeSpan Until)> Earlier);
}
