using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>How far a walk has come. It visits directories by id.</summary>
/// <param name="Name">The last name that was read, or empty if the directory is finished.</param>
internal readonly record struct WalkPosition(DirectoryId Directory, string Name) : IComparable<WalkPosition>
{
    public static readonly WalkPosition Start = new(default, "");

    public static WalkPosition Parse(byte[] cursor) =>
        cursor.Length > 0 && NamespaceIndex.SpotOf(cursor) is var (directory, name) ? new(directory, name) : Start;

    public byte[] ToCursor() => NamespaceIndex.Value(new(Directory, Name));

    public int CompareTo(WalkPosition other)
    {
        if (Directory != other.Directory)
            return Directory.Value.CompareTo(other.Directory.Value);
        return Name.Length == 0 || other.Name.Length == 0
            ? other.Name.Length.CompareTo(Name.Length)
            : NameOrder.Instance.Compare(Name, other.Name);
    }
}
