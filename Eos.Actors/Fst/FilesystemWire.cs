using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The serialization of a filesystem actor's events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FilesystemWire
{
    private static readonly Shape<KeyValuePair<DirectoryId, ImmutableArray<FileId>>> Drops = new(
        "fs-drops",
        (v, w) =>
        {
            w.UInt(1, v.Key.Value);
            w.Files(2, v.Value);
        },
        r => KeyValuePair.Create(new DirectoryId(r.UInt(1)), r.Files(2))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            .. FilesystemProtocol.Manifests,
            Manifest.Create<FilesystemMemory>(
                "fs.snapshot",
                (m, w) =>
                {
                    w.Text(1, m.Uuid);
                    w.Parts(
                        2,
                        Drops,
                        m.Drops.GroupBy(d => d.Value, d => d.Key)
                            .Select(g => KeyValuePair.Create(g.Key, g.ToImmutableArray()))
                    );
                    w.UInt(3, m.Token);
                },
                r => new FilesystemMemory(
                    r.Text(1),
                    r.Parts(2, Drops)
                        .SelectMany(d => d.Value.Select(file => KeyValuePair.Create(file, d.Key)))
                        .ToImmutableSortedDictionary()
                )
                {
                    Token = r.UInt(3),
                }
            ),
        ];
}
