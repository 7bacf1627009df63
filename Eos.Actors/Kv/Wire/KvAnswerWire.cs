using System.Collections.Immutable;
using Eos.Wire;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Defines the wire format of the metadata store's responses.</summary>
internal static class KvAnswerWire
{
    public static readonly Manifest Replies = Manifest.Create<Replies>(
        "kv.answer.replies",
        (m, w) => w.ByteStrings(1, [.. m.Values.Select(v => (ReadOnlyMemory<byte>)v.ToBytes())]),
        r => new Replies([.. r.ByteStrings(1).Select(Reply.FromBytes)])
    );

    public static readonly Manifest SnapshotBytes = Manifest.Create<SnapshotBytes>(
        "kv.answer.snapshot-bytes",
        (m, w) =>
        {
            w.Flag(1, m.Bytes is null);
            w.Bytes(2, m.Bytes.GetValueOrDefault().Span);
        },
        r => new SnapshotBytes(r.Bytes(2) is var bytes && r.Flag(1) ? default(ReadOnlyMemory<byte>?) : bytes)
    );

    public static readonly Manifest ConfigurationRead = Manifest.Create<ConfigurationRead>(
        "kv.answer.configuration-read",
        (m, w) =>
        {
            w.UInt(1, m.Version);
            w.Flag(2, m.Values is null);
            if (m.Values is { } values)
                w.Map(3, values);
            w.Text(4, m.Last);
            w.Parts(5, KvCodecs.Setting, m.Changes);
        },
        r => new ConfigurationRead(r.UInt(1), r.Map(3) is var values && r.Flag(2) ? null : values)
        {
            Last = r.Text(4),
            Changes = ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, r.Parts(5, KvCodecs.Setting)),
        }
    );
}
