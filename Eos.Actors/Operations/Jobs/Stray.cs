using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Views;

namespace Eos.Operations;

/// <summary>A copy found on a filesystem that the namespace does not list among the file's locations.</summary>
/// <param name="Tag">
/// <see cref="Finding.UnregisteredTag"/>, <see cref="Finding.OrphanTag"/>, or empty if not a stray.
/// </param>
internal sealed record Stray(FileId File, FsId Fs, string Tag)
{
    public byte[] Key => ServiceRows.Key(File, Fs);

    /// <summary>The value of the index row, or null if no row should exist.</summary>
    public byte[]? Value => Tag.Length == 0 ? null : Encoding.ASCII.GetBytes(Tag);

    public static Stray Read(KvRow row) =>
        new(
            new FileId(BinaryPrimitives.ReadUInt64BigEndian(row.Key.Span)),
            NamespaceIndex.FsOf(row.Key.Span[8..]),
            Encoding.ASCII.GetString(row.Value.Span)
        );
}
