using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The metadata that is applied to a file when its upload commits.</summary>
/// <param name="Owner">The owner, or null for the default. Only root may specify an owner.</param>
/// <param name="Mode">The permission bits, including the set-ID bits.</param>
/// <param name="Attributes">
/// The <c>user.*</c> attributes, the full POSIX ACL and the S3 object metadata. The corresponding attributes of a
/// replaced file are removed.
/// </param>
[Wire("file-import")]
internal sealed partial record FileImport(
    [Field(1)] Owner? Owner,
    [Field(2)] uint Mode,
    [Field(3)] Instant Modified,
    [Field(4)] ImmutableSortedDictionary<string, string> Attributes
)
{
    /// <summary>The original's key if a mirror copies the file, which allows all mirrored attributes.</summary>
    [Field(5)]
    public string MirrorKey { get; init; } = "";

    /// <summary>The id of the mirror's target directory, in case its path now leads to another one.</summary>
    [Field(6)]
    public DirectoryId Directory { get; init; }

    /// <summary>Checks whether a directory's permissions would expose the file more than its own do.</summary>
    public static bool NeedsOwnMode(uint mode, IReadOnlyDictionary<string, string> attributes) =>
        (mode & Modes.OthersRead) == 0 || attributes.ContainsKey(PosixAcl.AccessKey);
}
