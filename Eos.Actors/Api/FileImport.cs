using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>
/// The properties that a file gets with the commit of its upload. Nodes accept them from format 5 on.
/// </summary>
/// <param name="Owner">Null: that of any new file. Only root names one.</param>
/// <param name="Mode">With the set-ID bits.</param>
/// <param name="Attributes">`user.*`, the whole POSIX ACL, and what describes an S3 object. Those of the file that is
/// replaced go.</param>
internal sealed record FileImport(
    Owner? Owner,
    uint Mode,
    Instant Modified,
    ImmutableSortedDictionary<string, string> Attributes
)
{
    /// <summary>
    /// The key of the original, if a mirror copies the file. It may then set all mirrored attributes.
    /// </summary>
    public string MirrorKey { get; init; } = "";

    /// <summary>The directory that a mirror means. Its path may have become another's.</summary>
    public DirectoryId Directory { get; init; }

    public static readonly Shape<FileImport> Codec = new(
        "file-import",
        (v, w) =>
        {
            if (v.Owner is { } owner)
                w.Value(1, RecordShapes.Owner, owner);
            w.UInt(2, v.Mode);
            w.At(3, v.Modified);
            w.Map(4, v.Attributes);
            w.Text(5, v.MirrorKey);
            w.UInt(6, v.Directory.Value);
        },
        r => new FileImport(r.OptionalValue(1, RecordShapes.Owner), r.UInt32(2), r.At(3), r.Map(4))
        {
            MirrorKey = r.Text(5),
            Directory = new(r.UInt(6)),
        }
    );

    /// <summary>Whether a directory's rules would open such a file to more users than its own.</summary>
    public static bool NeedsOwnMode(uint mode, IReadOnlyDictionary<string, string> attributes) =>
        (mode & (uint)UnixFileMode.OtherRead) == 0 || attributes.ContainsKey(PosixAcl.AccessKey);
}
