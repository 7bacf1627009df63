using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>A replica whose ownership the sweep must check.</summary>
/// <param name="Complete">Whether this is a complete upload that was never finalized.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Suspect(FileId File, OpenId Open, DirectoryId Directory, bool Complete)
{
    /// <summary>Whether the data is an update to a file that already has data on this disk.</summary>
    public bool IsUpdate { get; init; }

    public FstProtocol.Held Held => new(File, Open) { IsUpdate = IsUpdate };
}

/// <summary>An ownership query to a directory, with the time at which it was last sent.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Question(DirectoryId Directory, ImmutableArray<Suspect> Suspects, Instant Sent);

/// <summary>A sweep's progress. <c>Later</c> holds opens that may still commit, to be queried again.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SweepState(
    ImmutableQueue<Question> Waiting,
    ImmutableDictionary<OpId, Question> Asked,
    ImmutableList<Suspect> Later,
    FilesystemProtocol.SweepCounts Counts,
    bool Reading,
    bool Read,
    bool Told,
    ulong Operations
)
{
    /// <summary>The first unclaimed replicas, each with a flag that its directory never existed.</summary>
    internal ImmutableList<(Suspect Suspect, bool IsStranger)> Unclaimed { get; init; } = [];

    public static readonly SweepState Empty = new(
        [],
        ImmutableDictionary<OpId, Question>.Empty,
        [],
        new FilesystemProtocol.SweepCounts(0, 0, 0, 0, 0, 0),
        false,
        false,
        false,
        0
    );
}
