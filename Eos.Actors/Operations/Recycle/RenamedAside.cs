using Eos.Api;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>An entry that made room for its successor, and that the recycle bin records at its original path.</summary>
/// <param name="Path">The entry's current path, with symbolic links resolved.</param>
internal sealed record RenamedAside(EosPath Path, string OriginalName)
{
    /// <summary>Returns null if the name is empty, invalid or reserved.</summary>
    public static RenamedAside? From(EosPath path, string originalName) =>
        originalName.Length > 0 && EosPath.CheckName(originalName) is null && EntryRoles.OfName(originalName).IsListed()
            ? new(path, originalName)
            : null;

    /// <summary>Returns the original path of the entry, of its versions, or of an entry below it.</summary>
    public EosPath OriginalOf(EosPath current)
    {
        var depth = Path.Names.Length;
        var name = current.Names[depth - 1] == Path.Name ? OriginalName : HiddenNames.VersionsOf(OriginalName);
        return current.Names[depth..].Aggregate(Path.Parent.Child(name), (path, below) => path.Child(below));
    }
}
