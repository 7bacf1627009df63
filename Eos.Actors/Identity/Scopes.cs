using System.Collections.Immutable;

namespace Eos.Identity;

/// <summary>Specifies the actions that a macaroon or an external issuer's token allows.</summary>
[Flags]
internal enum Activities
{
    None = 0,
    ReadMetadata = 1 << 0,
    List = 1 << 1,
    Download = 1 << 2,

    /// <summary>Creating files and directories.</summary>
    Upload = 1 << 3,

    /// <summary>Removing entries. With <see cref="Upload"/> or <see cref="Manage"/>, also replacing.</summary>
    Delete = 1 << 4,

    /// <summary>Renaming entries, and creating links and directories.</summary>
    Manage = 1 << 5,
    UpdateMetadata = 1 << 6,
    Stage = 1 << 7,
    All = (1 << 8) - 1,
}

/// <summary>The activities allowed at and below a path. The path has no trailing slash.</summary>
internal readonly record struct Scope(Activities Activities, string Path)
{
    /// <summary>Whether the issuer's path had a trailing slash, and so excludes a file of that name.</summary>
    public bool IsDirectory { get; init; }
}

/// <summary>Restricts a bearer to part of its user's rights. Mode bits and ACLs still apply.</summary>
internal sealed record Scopes(ImmutableArray<Scope> All)
{
    /// <summary>The activities that the current request needs at each path that it touches.</summary>
    public Activities Needed { get; init; } = Activities.All;

    /// <summary>Whether the request may also stat or create the ancestor directories of a scope.</summary>
    public bool AllowsAncestors { get; init; }

    public static bool IsWithin(string path, string top) =>
        top == "/" || path == top || path.StartsWith(top + "/", StringComparison.Ordinal);

    public Activities At(string path) =>
        All.Where(scope => IsWithin(path, scope.Path)).Aggregate(Activities.None, (all, one) => all | one.Activities);

    public bool Allow(string path) =>
        At(path).HasFlag(Needed)
        || (AllowsAncestors && All.Any(scope => scope.Activities.HasFlag(Needed) && IsWithin(scope.Path, path)));

    /// <summary>Returns the scopes that apply if the path names a file.</summary>
    public Scopes ForFile(string path) =>
        this with
        {
            All = All.RemoveAll(scope => scope.IsDirectory && scope.Path == path),
        };

    /// <summary>Checks whether a rename would give the bearer new rights to an entry or its subtree.</summary>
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
