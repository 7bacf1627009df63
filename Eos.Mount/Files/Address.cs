using System.Text;
using Eos.Api;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Identifies a node or a directory entry in a request. The id is authoritative: the server returns ESTALE if the path
/// resolves to a different object.
/// </summary>
/// <param name="Path">The path, or an id-based path if the real one is too long for a request.</param>
/// <param name="Anchor">The expected id, or null for the mount's root and for id-based paths.</param>
internal readonly record struct Address(string Path, Anchor? Anchor)
{
    /// <summary>The handle that finds an open file when its path is stale, or null if there is no ticket.</summary>
    public OpenHandle? Handle { get; init; }

    /// <exception cref="Kernel.EosException">The node has no known path and must be located first (ESTALE).</exception>
    public static Address Of(Node node)
    {
        var path = NodeTable.PathOf(node) ?? throw NodeTable.StaleError();
        if (Fits(path))
            return new Address(path, AnchorOf(node, path));
        return node is { IsDirectory: false, FullPath: null, Names: [.., var (parent, name)] }
            ? In(parent, name)
            : new Address(IdPathOf(node, node.Stored.Id), null);
    }

    /// <inheritdoc cref="Of"/>
    public static Address In(Node directory, string name)
    {
        if (directory.IsSynthetic)
            throw new Kernel.EosException(Kernel.Errno.AccessDenied, "the top folder cannot be changed");

        var above = NodeTable.PathOf(directory) ?? throw NodeTable.StaleError();
        var path = NodeTable.Join(above, name);
        return Fits(path)
            ? new Address(path, AnchorOf(directory, above))
            : new Address($"{IdPathOf(directory, directory.Stored.Id)}/{name}", null);
    }

    public static string IdPathOf(Node node, ulong id) => $"{(node.IsDirectory ? "cid" : "fid")}:{id}";

    public Head ApplyTo(Head head) =>
        head with
        {
            Anchors = Anchor is null ? head.Anchors : head.Anchors.Add(Anchor),
            Open = Handle ?? head.Open,
        };

    private static bool Fits(string path) => Encoding.UTF8.GetByteCount(path) <= EosPath.MaxPath;

    private static Anchor? AnchorOf(Node node, string path) =>
        node.Id == NodeTable.RootId ? null : new Anchor(path, Node.FileInodeOf(node.Stored), !node.IsDirectory);
}
