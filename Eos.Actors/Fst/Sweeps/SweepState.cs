using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>A replica that the sweep wants to know the owner of.</summary>
/// <param name="Complete">Not kept yet: an upload whose end was not seen.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Suspect(FileId File, OpenId Open, DirectoryId Directory, bool Complete)
{
    /// <summary>Changes to bytes that are here anyway.</summary>
    public bool IsUpdate { get; init; }

    public FstProtocol.Held Held => new(File, Open) { IsUpdate = IsUpdate };
}

/// <summary>A question on its way: to whom, about what, and when it was last sent.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Question(DirectoryId Directory, ImmutableArray<Suspect> Suspects, Instant Sent);

/// <summary>
/// How far a sweep is. <paramref name="Later"/>: opens that may still be committed, to be asked about again.
/// </summary>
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
    /// <summary>The first that are counted as unclaimed, and whether their directories were never made.</summary>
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
