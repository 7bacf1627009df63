using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Defines the codecs of entries and opens for messages, events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryShapes
{
    /// <summary>
    /// The codec of an entry: a name with either a file (field 2) or a subdirectory's initial record (3). A detached
    /// file also has its last name (5).
    /// </summary>
    public static readonly Shape<DirectoryEntry> Entry = new(
        "entry",
        (v, w) =>
        {
            w.Text(1, v.Name);
            if (v is FileEntry file)
            {
                w.Part(2, RecordShapes.File, file.File);
                w.Filesystems(4, file.Unlinked);
            }
            if (v is ChildEntry child)
                w.Part(3, RecordShapes.Directory, child.Seed);
            if (v is DetachedEntry detached)
            {
                w.Part(2, RecordShapes.File, detached.File);
                w.Text(5, detached.LastName);
            }
        },
        r =>
        {
            var name = r.Text(1);
            var file = r.OptionalPart(2, RecordShapes.File);
            var child = r.OptionalPart(3, RecordShapes.Directory);
            if (file is null)
                return new ChildEntry(name, child ?? RecordShapes.Directory.Decode(default));
            return r.Text(5) is { Length: > 0 } last
                ? new DetachedEntry(name, file, last)
                : new FileEntry(name, file) { Unlinked = r.Filesystems(4) };
        }
    );

    public static readonly Shape<OpenPlan> Plan = OpenPlan.Codec;

    public static readonly Shape<OpenRecord> Open = OpenRecord.Codec;

    /// <summary>
    /// The codec of a reply that is kept for retries: the directory (field 1) and operation (2), plus a created child
    /// (4), an open (5) or a rejected move (6, 7). Without any of these, the reply is Done.
    /// </summary>
    public static readonly Shape<IReply> Remembered = new(
        "remembered",
        (v, w) =>
        {
            w.UInt(1, v.Directory.Value);
            w.Value(2, KernelShapes.Op, v.Op);
            switch (v)
            {
                case Done:
                    break;
                case ChildMade made:
                    w.Part(4, RecordShapes.Directory, made.Seed);
                    break;
                case FileOpened opened:
                    w.Part(5, Open, opened.Open);
                    break;
                case MoveRefused refused:
                    w.UInt(6, (ulong)refused.Why);
                    w.Text(7, refused.Text);
                    break;
                default:
                    throw new InvalidOperationException($"cannot encode {v.GetType().Name} as a stored reply");
            }
        },
        r =>
        {
            var self = new DirectoryId(r.UInt(1));
            var op = r.Part(2, KernelShapes.Op);
            var seed = r.OptionalPart(4, RecordShapes.Directory);
            var open = r.OptionalPart(5, Open);
            if ((Errno)r.UInt(6) is var why and not Errno.None)
                return new MoveRefused(self, op, why, r.Text(7));
            if (seed is not null)
                return new ChildMade(self, op, seed);
            return open is not null ? new FileOpened(self, op, open) : new Done(self, op);
        }
    );
}
