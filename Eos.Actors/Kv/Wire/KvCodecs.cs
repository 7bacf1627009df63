using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Eos.Wire;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Defines the codecs for values nested in entries, queries and responses.</summary>
internal static class KvCodecs
{
    public static readonly Shape<string> Id = new("kv-id", (v, w) => w.Text(1, v), r => r.Text(1));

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
    public static void Requests(FieldWriter w, int counts, int args, ImmutableArray<Request> requests)
    {
        var sizes = new ulong[requests.Length];
        for (var i = 0; i < sizes.Length; i++)
            sizes[i] = (ulong)requests[i].Count;
        w.UInts(counts, sizes);
        w.ByteStrings(args, requests.Length == 1 ? requests[0].Words : [.. requests.SelectMany(r => r.Words)]);
    }

    public static ImmutableArray<Request> Requests(FieldReader r, int counts, int args)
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
    public static void Pages(FieldWriter w, int keys, int bytes, ImmutableArray<PageRow> pages)
    {
        w.UInts(keys, [.. pages.Select(p => p.Key)]);
        w.ByteStrings(bytes, [.. pages.Select(p => p.Bytes)]);
    }

    public static ImmutableArray<PageRow> Pages(FieldReader r, int keys, int bytes)
    {
        var all = r.UInts(keys);
        var parts = r.ByteStrings(bytes);
        return all.Length == parts.Length
            ? [.. all.Zip(parts, (key, part) => new PageRow(key, part))]
            : throw new InvalidDataException($"the message has {all.Length} page keys but {parts.Length} pages");
    }
}
