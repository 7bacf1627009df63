using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Views;

namespace Eos.Operations;

/// <summary>A copy that lies on a filesystem which the namespace does not name for its file.</summary>
/// <param name="Tag">
/// <see cref="Finding.UnregisteredTag"/> or <see cref="Finding.OrphanTag"/>; empty: it is none.
/// </param>
internal sealed record Stray(FileId File, FsId Fs, string Tag)
{
    public byte[] Key => ServiceRows.Key(File, Fs);

    /// <summary>Null: it has no row.</summary>
    public byte[]? Value => Tag.Length == 0 ? null : Encoding.ASCII.GetBytes(Tag);

    public static Stray Read(KvRow row) =>
        new(
            new FileId(BinaryPrimitives.ReadUInt64BigEndian(row.Key.Span)),
            NamespaceIndex.FsOf(row.Key.Span[8..]),
            Encoding.ASCII.GetString(row.Value.Span)
        );
}
