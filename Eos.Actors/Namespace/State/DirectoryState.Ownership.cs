using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>
/// Mode, owner and attributes, of the directory itself (name empty) and of its files. They change ctime only.
/// </remarks>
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

    /// <summary>What the entry of a sub-directory says of it is what access is judged by here.</summary>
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

    /// <summary>Nothing happens if there is no such file: see <see cref="FindFile"/>.</summary>
    private DirectoryState WithFile(string name, Instant at, Func<FileRecord, FileRecord> change)
    {
        if (Entries.Find(name) is not FileEntry entry)
            return this;
        return WithRecord(entry, change(entry.File).ChangedAt(at));
    }
}
