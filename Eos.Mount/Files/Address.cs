using System.Text;
using Eos.Api;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// How a request names a node, or a name in a directory. The number counts, and the path only leads there: the instance
/// answers ESTALE if it leads elsewhere.
/// </summary>
/// <param name="Path">By number, if the path is too long for a request.</param>
/// <param name="Anchor">Null: the top is whatever has its path, and a number needs none.</param>
internal readonly record struct Address(string Path, Anchor? Anchor)
{
    /// <summary>Finds an open file where the path does not; null: there is no ticket.</summary>
    public OpenHandle? Handle { get; init; }

    /// <exception cref="Kernel.EosException">ESTALE: it must be located first.</exception>
    public static Address Of(Node node)
    {
        var path = NodeTable.PathOf(node) ?? throw NodeTable.Gone();
        if (Fits(path))
            return new Address(path, AnchorOf(node, path));
        return node is { IsDirectory: false, Place: null, Names: [.., var (parent, name)] }
            ? In(parent, name)
            : new Address(NumberOf(node, node.Stored.Id), null);
    }

    /// <inheritdoc cref="Of"/>
    public static Address In(Node directory, string name)
    {
        var above = NodeTable.PathOf(directory) ?? throw NodeTable.Gone();
        var path = NodeTable.Join(above, name);
        return Fits(path)
            ? new Address(path, AnchorOf(directory, above))
            : new Address($"{NumberOf(directory, directory.Stored.Id)}/{name}", null);
    }

    public static string NumberOf(Node node, ulong id) => $"{(node.IsDirectory ? "cid" : "fid")}:{id}";

    public Head On(Head head) =>
        head with
        {
            Anchors = Anchor is null ? head.Anchors : head.Anchors.Add(Anchor),
            Open = Handle ?? head.Open,
        };

    private static bool Fits(string path) => Encoding.UTF8.GetByteCount(path) <= EosPath.MaxPath;

    private static Anchor? AnchorOf(Node node, string path) =>
        node.Id == NodeTable.TopId ? null : new Anchor(path, Node.FileInodeOf(node.Stored), !node.IsDirectory);
}
