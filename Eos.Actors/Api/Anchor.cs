using Eos.Wire;

namespace Eos.Api;

/// <summary>
/// A path means this directory or file and no other. The path only says where it was last seen: if it is not there, the
/// request is refused with ESTALE.
/// </summary>
/// <param name="Path">Normalised.</param>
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
