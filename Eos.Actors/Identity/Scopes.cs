using System.Collections.Immutable;

namespace Eos.Identity;

/// <summary>What a macaroon or the token of an issuer lets its bearer do.</summary>
[Flags]
internal enum Activities
{
    None = 0,
    ReadMetadata = 1 << 0,
    List = 1 << 1,
    Download = 1 << 2,

    /// <summary>New files and directories.</summary>
    Upload = 1 << 3,

    /// <summary>Removals. With <see cref="Upload"/> or <see cref="Manage"/> also to replace what is there.</summary>
    Delete = 1 << 4,

    /// <summary>Renames, links and new directories.</summary>
    Manage = 1 << 5,
    UpdateMetadata = 1 << 6,
    Stage = 1 << 7,
    All = (1 << 8) - 1,
}

/// <summary>Activities at a path and below it. The path has no slash at its end.</summary>
internal readonly record struct Scope(Activities Activities, string Path)
{
    /// <summary>The issuer wrote the path with a trailing slash, so it does not cover a file of that name.</summary>
    public bool IsDirectory { get; init; }
}

/// <summary>
/// All that a bearer may do of what its user may. Scopes give no right: modes and rules count as for the user.
/// </summary>
internal sealed record Scopes(ImmutableArray<Scope> All)
{
    /// <summary>What the present request needs at each path that it touches.</summary>
    public Activities Needed { get; init; } = Activities.All;

    /// <summary>The request may also touch the directories above a scope: it looks at them, or makes them.</summary>
    public bool OpensWay { get; init; }

    public static bool IsWithin(string path, string top) =>
        top == "/" || path == top || path.StartsWith(top + "/", StringComparison.Ordinal);

    public Activities At(string path) =>
        All.Where(scope => IsWithin(path, scope.Path)).Aggregate(Activities.None, (all, one) => all | one.Activities);

    public bool Allow(string path) =>
        At(path).HasFlag(Needed)
        || (OpensWay && All.Any(scope => scope.Activities.HasFlag(Needed) && IsWithin(scope.Path, path)));

    /// <summary>Returns the scopes that apply if the path names a file.</summary>
    public Scopes ForFile(string path) =>
        this with
        {
            All = All.RemoveAll(scope => scope.IsDirectory && scope.Path == path),
        };

    /// <summary>Whether an entry, or one below it, could be read, changed or removed only after a rename.</summary>
    public bool GainsByMove(string from, string to)
    {
        const Activities guarded =
            Activities.List | Activities.Download | Activities.Delete | Activities.UpdateMetadata | Activities.Stage;
        return All.Where(scope => IsWithin(scope.Path, to))
            .Select(scope => scope.Path[to.Length..])
            .Append("")
            .Any(below => (At(to + below) & ~At(from + below) & guarded) != Activities.None);
    }
}
