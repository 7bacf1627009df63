using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>The journal record of a <see cref="Node"/>.</summary>
internal sealed record NodeRow(
    Entry Stored,
    ulong Lookups,
    ImmutableArray<(ulong Parent, string Name)> Names,
    string FullPath,
    ulong? Successor,
    bool IsRemoved,
    bool IsRemovedElsewhere,
    uint Generation,
    ImmutableArray<ulong> ItemPath
)
{
    private static readonly Shape<(ulong Parent, string Name)> NameCodec = new(
        "mount-name",
        (v, w) =>
        {
            w.UInt(1, v.Parent);
            w.Text(2, v.Name);
        },
        r => (r.UInt(1), r.Text(2))
    );

    private static readonly Shape<NodeRow> Codec = new(
        "mount-node",
        (v, w) =>
        {
            w.Part(1, ListingWire.Codec, v.Stored);
            w.UInt(2, v.Lookups);
            w.Parts(3, NameCodec, v.Names);
            w.Text(4, v.FullPath);
            w.Optional(5, v.Successor);
            w.Flag(6, v.IsRemoved);
            w.Flag(7, v.IsRemovedElsewhere);
            w.UInt(8, v.Generation);
            w.UInts(9, v.ItemPath);
        },
        r => new NodeRow(
            r.Part(1, ListingWire.Codec),
            r.UInt(2),
            r.Parts(3, NameCodec),
            r.Text(4),
            r.Optional(5),
            r.Flag(6),
            r.Flag(7),
            r.UInt32(8),
            r.UInts(9)
        )
    );

    /// <summary>Adds the nodes that have changed since the last call to the journal.</summary>
    public static void JournalChanges(NodeTable nodes, Journal journal)
    {
        while (nodes.Changed.TryDequeue(out var node))
        {
            node.IsChanged = false;
            if (nodes.Find(node.Id) is { } current)
                journal.Put(Table.Nodes, node.Id, Codec, Of(current));
            else
                journal.Remove(Table.Nodes, node.Id);
        }
    }

    /// <summary>Restores the node table of the previous worker.</summary>
    public static NodeTable Inherit(Journal journal)
    {
        var rows = journal.Inherited(Table.Nodes, Codec);
        var nodes = rows.ToDictionary(row => row.Key, row => row.Value.ToNode(row.Key));
        foreach (var (id, row) in rows)
        foreach (var (parent, name) in row.Names.Where(name => nodes.ContainsKey(name.Parent)))
            nodes[id].Names.Add((nodes[parent], name));
        return new NodeTable(nodes.Values);
    }

    private static NodeRow Of(Node node) =>
        new(
            node.Stored,
            node.LookupCount,
            [.. node.Names.Select(name => (name.Parent.Id, name.Name))],
            node.FullPath ?? "",
            node.Successor?.Value,
            node.IsRemoved,
            node.IsRemovedElsewhere,
            node.Generation,
            node.ItemPath
        );

    private Node ToNode(ulong id) =>
        new(id, Stored)
        {
            LookupCount = Lookups,
            FullPath = FullPath.Length > 0 ? FullPath : null,
            Successor = Successor is { } file ? new FileId(file) : null,
            IsRemoved = IsRemoved,
            IsRemovedElsewhere = IsRemovedElsewhere,
            Generation = Generation,
            ItemPath = ItemPath,
        };
}
