using Eos.Wire;

namespace Eos.Api;

/// <summary>
/// Pins a request path to one file or directory. The request fails with ESTALE if that entry is no longer at the path.
/// </summary>
/// <param name="Path">The normalized path at which the client last found the entry.</param>
/// <param name="Number">The id of a directory, or the <see cref="FileRecord.Inode"/> of a file.</param>
internal sealed record Anchor(string Path, ulong Number, bool IsFile)
{
    public static readonly Shape<Anchor> Codec = new(
        "anchor",
        (v, w) =>
        {
            w.Text(1, v.Path);
            w.UInt(2, v.Number);
            w.Flag(3, v.IsFile);
        },
        r => new Anchor(r.Text(1), r.UInt(2), r.Flag(3))
    );
}
