using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>Changes of mode, owner and attributes (empty name: of the directory). They update only ctime.</remarks>
public sealed partial record DirectoryState
{
    internal DirectoryState WithMode(ModeChanged x) =>
        x.Name.Length == 0
            ? WithSelf(x.Stamp.At, self => self with { Mode = x.Mode, SetIds = x.SetIds })
            : WithFile(x.Name, x.Stamp.At, file => file with { Mode = x.Mode, SetIds = x.SetIds });

    internal DirectoryState WithOwner(OwnerChanged x) =>
        x.Name.Length == 0
            ? WithSelf(x.Stamp.At, self => self with { Owner = x.Owner })
            : WithFile(x.Name, x.Stamp.At, file => file with { Owner = x.Owner, SetIds = 0 });

    internal DirectoryState WithAttributes(AttributesChanged x)
    {
        return x.Name.Length == 0
            ? WithSelf(x.Stamp.At, self => self with { Attributes = Changed(self.Attributes) })
            : WithFile(x.Name, x.Stamp.At, file => file with { Attributes = Changed(file.Attributes) });

        ImmutableSortedDictionary<string, string> Changed(ImmutableSortedDictionary<string, string> attributes) =>
            attributes.SetItems(x.Set).RemoveRange(x.Removed);
    }

    /// <summary>Updates the owner and mode in a subdirectory's entry, which are used for access checks.</summary>
    internal DirectoryState WithChild(ChildLearnt x)
    {
        if (Entries.Find(x.Name) is not ChildEntry child || child.Id != x.Child)
            return this;
        var seed = child.Seed with { Owner = x.Owner, Mode = x.Mode };
        return this with { Entries = Entries.Set(child with { Seed = seed }) };
    }

    private DirectoryState WithSelf(Instant at, Func<DirectoryRecord, DirectoryRecord> change) =>
        this with
        {
            Self = change(Self!).ChangedAt(at),
        };

    /// <summary>Changes a file's record, or does nothing if the file is missing (see <see cref="FindFile"/>).</summary>
    private DirectoryState WithFile(string name, Instant at, Func<FileRecord, FileRecord> change) =>
        Entries.Find(name) is FileEntry entry ? WithRecord(entry, change(entry.File).ChangedAt(at)) : this;
}
