using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part applies changes to existing files: touch, locks, location tags, content and layout.</remarks>
public sealed partial record DirectoryState
{
    internal DirectoryState WithTouched(FileTouched x)
    {
        if (Entries.Find(x.Name) is not FileEntry entry)
            return this; // The journal rejected the event that created the file; see FindFile.
        var file = entry.File.ModifiedAt(x.Stamp.At);
        if (!x.Truncated)
            return WithRecord(entry, file);
        var content = file.Content with { Size = 0, Checksum = Checksum.None, Locations = [], Fills = [] };
        var attributes = ObjectAttributes.AfterUpdate(Self!, file);
        return WithHolders(entry, file with { Content = content, Holes = "", Attributes = attributes });
    }

    internal DirectoryState WithAccess(FileAccessed x) =>
        FindFile(x.Name, x.File) is { } entry
            ? this with
            {
                Entries = Entries.Set(entry with { File = entry.File with { Accessed = x.Stamp.At } }),
            }
            : this;

    internal DirectoryState WithLocationTag(PlaceTagged x)
    {
        if (FindFile(x.Name, x.File) is not { } entry)
            return this;
        if (x.Tag == PlaceTag.Unlink)
            return WithReplicaMoved(x.Name, x.File, added: null, removed: x.Fs);
        var old = entry.File.Content.Locations;
        var locations = x.Tag == PlaceTag.Add ? old.Add(x.Fs) : old.Remove(x.Fs);
        return WithDeletionsForgotten(x.Fs, [x.File]).WithRecord(entry, entry.File.WithLocations(locations));
    }

    internal DirectoryState WithLock(FileLocked x) =>
        WithFile(x.Name, x.Stamp.At, file =>
            file with
            {
                Attributes =
                    x.Lock.Length > 0
                        ? file.Attributes.SetItem(LockRules.Key, x.Lock)
                        : file.Attributes.Remove(LockRules.Key),
            }
        );

    internal DirectoryState WithContent(ContentCorrected x)
    {
        if (FindFile(x.Name, x.File) is not { } entry)
            return this;
        var content = entry.File.Content with { Size = x.Size, Checksum = x.Checksum };
        return WithRecord(entry, entry.File.ChangedAt(x.Stamp.At) with { Content = content, Holes = "" });
    }

    internal DirectoryState WithLayout(LayoutChanged x)
    {
        if (FindFile(x.Name, x.File) is not { } entry)
            return this;
        var content = entry.File.Content with { Layout = x.Layout };
        return WithRecord(entry, entry.File.ChangedAt(x.Stamp.At) with { Content = content });
    }
}
