using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Records that a user has taken the name from a shared or private entry, which may begin a save.</summary>
/// <param name="Name">The name, or empty for all private names that exceed the user's limit.</param>
/// <param name="File">The file, with only the attributes that control access.</param>
/// <param name="NewName">The file's new name in this directory, or empty if it has none.</param>
/// <param name="Successor">The inode of the file that was renamed over it, or 0.</param>
[Message("dir.e.name-vacated")]
[Wire("vacated-name")]
internal sealed partial record NameVacated(
    Stamp Stamp,
    [Field(2)] string Name,
    [Field(3)] uint Uid,
    [Field(4)] FileRecord File,
    [Field(5)] string NewName,
    [Field(6)] ulong Successor
) : IRepeatableEvent
{
    /// <summary>The directory that a shared file was moved to, or 0.</summary>
    [Field(7)]
    public DirectoryId MovedTo { get; init; }

    DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory with { Saves = directory.Saves.With(this) };

    Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
}

/// <summary>What a directory remembers between the steps of saves. Exceeding a limit never opens a file.</summary>
/// <param name="Arrivals">The latest creation times of the files that were moved in, in ascending order.</param>
internal sealed record SaveSteps(ImmutableArray<NameVacated> Vacated, ImmutableArray<Instant> Arrivals)
{
    public const int MaxNamesPerUser = 256,
        MaxArrivals = 64;

    /// <summary>The max time between the steps of a save that passes shares on.</summary>
    public static readonly TimeSpan ShareWindow = TimeSpan.FromSeconds(30);

    public static readonly SaveSteps None = new([], []);

    /// <summary>The same for privacy, which must outlast a failover.</summary>
    private static readonly TimeSpan PrivacyWindow = Outcomes.Keep;

    public IEnumerable<NameVacated> Of(uint uid, Instant now) =>
        Vacated.Where(one => one.Uid == uid && !HasExpired(one, now));

    public NameVacated? Find(string name, uint uid, Instant now) =>
        Of(uid, now).FirstOrDefault(one => one.Name == name);

    public bool IsFullFor(uint uid, Instant now) => Of(uid, now).Count() >= MaxNamesPerUser;

    /// <summary>Checks whether a file has just been created in this directory.</summary>
    public bool IsNewHere(FileRecord file, Instant now) =>
        now - file.Times.Born <= ShareWindow
        && !Arrivals.Contains(file.Times.Born)
        && (Arrivals.Length < MaxArrivals || file.Times.Born > Arrivals[0]);

    public SaveSteps With(NameVacated step) =>
        new(Vacated.RemoveAll(one => one.Name == step.Name && one.Uid == step.Uid).Add(step), Arrivals);

    /// <summary>Drops what has expired by the time of an event, and adds the new file that it moves in.</summary>
    public SaveSteps After(IEvent e)
    {
        var arrived = e switch
        {
            MoveFinished { Entry: FileEntry moved } => moved.File,
            FileAdopted adopted => adopted.File,
            _ => null,
        };
        var steps = Vacated.IsEmpty && Arrivals.IsEmpty ? this : WithoutExpired(e.Stamp.At);
        return arrived is null || e.Stamp.At - arrived.Times.Born > ShareWindow
            ? steps
            : new(steps.Vacated, [.. steps.Arrivals.Append(arrived.Times.Born).Order().TakeLast(MaxArrivals)]);
    }

    private static bool HasExpired(NameVacated step, Instant now)
    {
        var mode = PrivateEntries.WithoutMask(step.File.Mode, step.File.Attributes);
        var hasPrivacy = PrivateEntries.IsPrivate(mode) || step.File.Attributes.ContainsKey(PrivatePaths.Key);
        return now - step.Stamp.At > (hasPrivacy ? PrivacyWindow : ShareWindow);
    }

    private SaveSteps WithoutExpired(Instant now) =>
        new(Vacated.RemoveAll(one => HasExpired(one, now)), Arrivals.RemoveAll(born => now - born > ShareWindow));
}
