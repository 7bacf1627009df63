using System.IO.Hashing;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>
/// Describes what a gateway relied on when it opened a mount's update. While all of it holds, a gateway would open the
/// next update too, so a follow-up may take the place of that open.
/// </summary>
/// <param name="End">The time at which the gateway's cached records of the directory's ancestors expire.</param>
/// <param name="ConfigurationVersion">The version of the bans, credentials, shares and spaces.</param>
/// <param name="Digest">The result of <see cref="DigestOf"/>.</param>
[Wire("series-grant")]
internal sealed partial record SeriesGrant(
    [Field(1)] Instant End,
    [Field(2)] ulong ConfigurationVersion,
    [Field(3)] ulong Digest
)
{
    /// <summary>
    /// The only attributes that a series outlasts. Each update removes those that describe the contents. A database
    /// changes its locks between commits, and a mount that loses them is fenced.
    /// </summary>
    private static readonly string[] ExemptKeys = [.. ObjectAttributes.ContentKeys, RangeLockRules.Key];

    /// <summary>Whether a commit has made the open, and not the gateway.</summary>
    [Field(4)]
    public bool IsFollowUp { get; init; }

    /// <summary>Hashes the settings of a directory and a file that decide whether and how it is updated.</summary>
    /// <remarks>Releases may hash differently. That only ends a series, and the mount then asks a gateway.</remarks>
    public static ulong DigestOf(DirectoryRecord directory, FileRecord file)
    {
        var fields = new FieldWriter();
        fields.UInt(1, directory.Parent.Value);
        fields.Map(2, directory.Attributes);
        fields.Value(3, RecordShapes.Owner, file.Owner);
        fields.Map(4, file.Attributes.RemoveRange(ExemptKeys));
        return XxHash64.HashToUInt64(fields.Written.Span);
    }

    public bool IsValid(DirectoryRecord directory, FileRecord file, Facts facts) =>
        facts.Now < End && facts.ConfigurationVersion <= ConfigurationVersion && DigestOf(directory, file) == Digest;
}
