using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>The journal record of a <see cref="Node"/>.</summary>
[Wire("mount-node")]
internal sealed partial record NodeRow(
    [Field(1)] Entry Stored,
    [Field(2)] ulong Lookups,
    [Field(3)] ImmutableArray<NodeRow.NameRow> Names,
    [Field(4)] string FullPath,
    [Field(5)] ulong? Successor,
    [Field(6)] bool IsRemoved,
    [Field(7)] bool IsRemovedElsewhere,
    [Field(8)] uint Generation,
    [Field(9)] ImmutableArray<ulong> ItemPath
)
{
    [Wire("mount-name")]
    public readonly partial record struct NameRow([Field(1)] ulong Parent, [Field(2)] string Name);

    /// <summary>Adds the nodes that have changed since the last call to the journal.</summary>
    public static void JournalChanges(NodeTable nodes, RestartJournal journal)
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
    public static NodeTable Inherit(RestartJournal journal)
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
            [.. node.Names.Select(name => new NameRow(name.Parent.Id, name.Name))],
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
