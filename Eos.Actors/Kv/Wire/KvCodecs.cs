using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Eos.Wire;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Defines the codecs for values nested in entries, queries and responses.</summary>
internal static class KvCodecs
{
    public static readonly Shape<Fence> Fence = new(
        "kv-fence",
        (v, w) =>
        {
            w.Text(1, v.Lease);
            w.UInt(2, v.Token);
        },
        r => new Fence(r.Text(1), r.UInt(2))
    );

    public static readonly Shape<IndexOp> Index = new(
        "kv-index-op",
        (v, w) =>
        {
            w.Text(1, v.Index);
            w.Bytes(2, v.Key.Span);
            w.UInt(3, (ulong)v.Change);
            w.Bytes(4, v.Value.Span);
            w.Int(5, v.Number);
        },
        r => new IndexOp(r.Text(1), r.Bytes(2), Change(r.UInt32(3)), r.Bytes(4), r.Int(5))
    );

    public static readonly Shape<KvRow> Row = new(
        "kv-row",
        (v, w) =>
        {
            w.Bytes(1, v.Key.Span);
            w.Bytes(2, v.Value.Span);
        },
        r => new KvRow(r.Bytes(1), r.Bytes(2))
    );

    public static readonly Shape<string> Id = new("kv-id", (v, w) => w.Text(1, v), r => r.Text(1));

    public static readonly Shape<LeaseRow> Lease = new(
        "kv-lease",
        (v, w) =>
        {
            w.Text(1, v.Name);
            w.Text(2, v.Holder);
            w.UInt(3, v.Token);
            w.Span(4, v.Remaining);
        },
        r => new LeaseRow(r.Text(1), r.Text(2), r.UInt(3), r.Span(4))
    );

    public static readonly Shape<JournalEvent> Event = new(
        "kv-journal-event",
        (v, w) =>
        {
            w.Int(1, v.SequenceNr);
            w.Bytes(2, v.Bytes.Span);
        },
        r => new JournalEvent(r.Int(1), r.Bytes(2))
    );

    /// <summary>The codec of a configuration change. The flag marks a deleted key.</summary>
    public static readonly Shape<KeyValuePair<string, string?>> Setting = new(
        "kv-setting",
        (v, w) =>
        {
            w.Text(1, v.Key);
            w.Text(2, v.Value ?? "");
            w.Flag(3, v.Value is null);
        },
        r => KeyValuePair.Create(r.Text(1), r.Text(2) is var value && r.Flag(3) ? null : value)
    );

    /// <summary>Writes requests as two fields: the argument count of each request, and all arguments.</summary>
    public static void Requests(this FieldWriter w, int counts, int args, ImmutableArray<Request> requests)
    {
        var sizes = new ulong[requests.Length];
        for (var i = 0; i < sizes.Length; i++)
            sizes[i] = (ulong)requests[i].Count;
        w.UInts(counts, sizes);
        w.ByteStrings(args, requests.Length == 1 ? requests[0].Words : [.. requests.SelectMany(r => r.Words)]);
    }

    public static ImmutableArray<Request> Requests(this FieldReader r, int counts, int args)
    {
        var sizes = r.UInts(counts);
        var all = r.ByteStrings(args);
        if (sizes.Length == 1 && sizes[0] == (ulong)all.Length)
            return [new Request(all)];
        var requests = new Request[sizes.Length];
        var at = 0;
        for (var i = 0; i < requests.Length; i++)
        {
            if (sizes[i] > (ulong)(all.Length - at))
                throw new InvalidDataException("the requests have fewer arguments than their counts declare");
            requests[i] = new Request(ImmutableArray.Create(all, at, (int)sizes[i]));
            at += (int)sizes[i];
        }
        if (at != all.Length)
            throw new InvalidDataException("the requests have more arguments than their counts declare");
        return ImmutableCollectionsMarshal.AsImmutableArray(requests);
    }

    /// <summary>Writes pages as two fields: all keys, and all contents.</summary>
    public static void Pages(this FieldWriter w, int keys, int bytes, ImmutableArray<PageRow> pages)
    {
        w.UInts(keys, [.. pages.Select(p => p.Key)]);
        w.ByteStrings(bytes, [.. pages.Select(p => p.Bytes)]);
    }

    public static ImmutableArray<PageRow> Pages(this FieldReader r, int keys, int bytes)
    {
        var all = r.UInts(keys);
        var parts = r.ByteStrings(bytes);
        return all.Length == parts.Length
            ? [.. all.Zip(parts, (key, part) => new PageRow(key, part))]
            : throw new InvalidDataException($"the message has {all.Length} page keys but {parts.Length} pages");
    }

    private static IndexChange Change(uint number) =>
        Enum.IsDefined((IndexChange)number)
            ? (IndexChange)number
            : throw new InvalidDataException($"unknown index change {number}");
}
