using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The metadata that is applied to a file when its upload commits. Requires format 5.</summary>
/// <param name="Owner">The owner, or null for the default. Only root may specify an owner.</param>
/// <param name="Mode">The permission bits, including the set-ID bits.</param>
/// <param name="Attributes">
/// The <c>user.*</c> attributes, the full POSIX ACL and the S3 object metadata. The corresponding attributes of a
/// replaced file are removed.
/// </param>
internal sealed record FileImport(
    Owner? Owner,
    uint Mode,
    Instant Modified,
    ImmutableSortedDictionary<string, string> Attributes
)
{
    /// <summary>The original's key if a mirror copies the file, which allows all mirrored attributes.</summary>
    public string MirrorKey { get; init; } = "";

    /// <summary>The id of the mirror's target directory, in case its path now leads to another one.</summary>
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

    /// <summary>Checks whether a directory's permissions would expose the file more than its own do.</summary>
    public static bool NeedsOwnMode(uint mode, IReadOnlyDictionary<string, string> attributes) =>
        (mode & Modes.OthersRead) == 0 || attributes.ContainsKey(PosixAcl.AccessKey);
}
