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

    public static readonly Shape<OpenPlan> Plan = new(
        "plan",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.UInt(2, v.Layout.Value);
            w.Filesystems(3, v.Locations);
            w.Optional(4, v.Size);
            w.Part(12, HandoverWire.Plan, v.Versions);
            w.Optional(14, v.Limit);
            w.UInt(15, v.Booking);
            w.Optional(16, v.Replaces?.Value);
            if (v.Updates is { } updated)
                w.Value(17, KernelShapes.Open, updated);
            if (v.Converts is { } source)
                w.Value(18, KernelShapes.Open, source);
            w.Optional(19, v.Mode);
            w.Flag(20, v.IsHeldOpen);
            w.Flag(30, v.Continues);
            w.Flag(45, v.IsAppend);
            w.Text(49, v.Unwritten);
            w.Part(50, FileImport.Codec, v.Import);
            w.Part(46, FileSettings.Codec, v.Settings);
            w.Part(47, BucketRules.Codec, v.Bucket);
            w.Optional(48, v.Preserves?.Value);
            if (v.OfNewKey is { } attributes)
                w.Map(21, attributes);
            if (v.Headers is { } headers)
                w.Map(60, headers);
            w.Flag(61, v.IsInline);
            w.UInt(62, v.SnapshotEpoch);
            w.Flag(63, v.IsPreserved);
            if (v.Lineage is { } lineage)
                w.Value(70, PreservedName.Codec, lineage);
            w.Part(64, FileImport.Codec, v.Restored);
        },
        r => new OpenPlan(new FileId(r.UInt(1)), new LayoutId(r.UInt32(2)), r.Filesystems(3), r.Optional(4))
        {
            Versions = r.OptionalPart(12, HandoverWire.Plan),
            Limit = r.Optional(14),
            Booking = r.UInt(15),
            Replaces = r.Optional(16) is { } replaced ? new FileId(replaced) : null,
            Updates = r.OptionalValue(17, KernelShapes.Open),
            Converts = r.OptionalValue(18, KernelShapes.Open),
            Mode = (uint?)r.Optional(19),
            IsHeldOpen = r.Flag(20),
            Continues = r.Flag(30),
            IsAppend = r.Flag(45),
            Unwritten = r.Text(49),
            Import = r.OptionalPart(50, FileImport.Codec),
            Settings = r.OptionalPart(46, FileSettings.Codec),
            Bucket = r.OptionalPart(47, BucketRules.Codec),
            Preserves = r.Optional(48) is { } copy ? new FileId(copy) : null,
            OfNewKey = r.Map(21) is { IsEmpty: false } attributes ? attributes : null,
            Headers = r.Map(60) is { IsEmpty: false } headers ? headers : null,
            IsInline = r.Flag(61),
            SnapshotEpoch = r.UInt(62),
            IsPreserved = r.Flag(63),
            Lineage = r.OptionalValue(70, PreservedName.Codec),
            Restored = r.OptionalPart(64, FileImport.Codec),
        }
    );

    public static readonly Shape<OpenRecord> Open = new(
        "open-record",
        (v, w) =>
        {
            w.Value(1, KernelShapes.Open, v.Id);
            w.Text(2, v.Name);
            w.UInt(3, v.File.Value);
            w.Value(4, RecordShapes.Owner, v.Owner);
            w.UInt(5, v.Mode);
            w.Part(6, Plan, v.Plan);
            w.Flag(7, v.Fresh);
            w.At(8, v.Expires);
            w.Flag(9, v.IsIdle);
            w.UInt(10, v.Rank);
        },
        r => new OpenRecord(
            r.Part(1, KernelShapes.Open),
            r.Text(2),
            new FileId(r.UInt(3)),
            r.Part(4, RecordShapes.Owner),
            r.UInt32(5),
            r.Part(6, Plan),
            r.Flag(7),
            r.At(8)
        )
        {
            IsIdle = r.Flag(9),
            Rank = r.UInt(10),
        }
    );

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
