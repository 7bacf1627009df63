using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// A replica or stripe that is being created while its file changes. The target logs every update after the basis,
/// copies the older data in the background, and replays the log over it. It is not a location until it is complete.
/// </summary>
/// <param name="Replaces">The location that the complete copy replaces, if any.</param>
/// <param name="Stripe">The index of the stripe, or null for a replica.</param>
/// <param name="Basis">The version of the file that the first logged update changes.</param>
[Wire("fill")]
internal sealed partial record Fill(
    [Field(1)] OpId Id,
    [Field(2)] FsId Target,
    [Field(3)] FsId? Replaces,
    [Field(4)] int? Stripe,
    [Field(5)] FileVersion Basis
)
{
    /// <summary>
    /// The copies that have missed logged updates. They are kept, because the log brings them up to date.
    /// </summary>
    [Field(6)]
    public ImmutableArray<StaleCopy> Stale { get; init; } = [];

    /// <summary>
    /// Whether the target has the whole copy, and becomes a location when the running update commits.
    /// </summary>
    [Field(7)]
    public bool IsComplete { get; init; }

    public bool Equals(Fill? other) =>
        other is not null
        && (Id, Target, Replaces, Stripe, Basis, IsComplete)
            == (other.Id, other.Target, other.Replaces, other.Stripe, other.Basis, other.IsComplete)
        && Stale.SequenceEqual(other.Stale);

    public override int GetHashCode() => Id.GetHashCode();
}

/// <summary>Identifies the contents of a file after one upload or update.</summary>
[Wire("file-version")]
internal readonly partial record struct FileVersion(
    [Field(1)] OpenId Open,
    [Field(2)] uint Generation,
    [Field(3)] ulong Size
)
{
    public static FileVersion Of(FileRecord file) => new(file.Open, file.Content.Generation, file.Content.Size);
}

/// <param name="Open">The last update that the copy has received.</param>
[Wire("stale-copy")]
internal readonly partial record struct StaleCopy([Field(1)] FsId Fs, [Field(2)] OpenId Open);
