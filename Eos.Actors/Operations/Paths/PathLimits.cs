using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Checks paths regardless of directory permissions: the public levels, a token's paths or scopes, and bucket policies.
/// Each check takes a path with symbolic links resolved and returns EACCES, or null if allowed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PathLimits
{
    private readonly PathContext _context;

    public PathLimits(VirtualIdentity who, int publicAccessLevel)
        : this(new PathContext(who, publicAccessLevel)) { }

    internal PathLimits(PathContext context) => _context = context;

    /// <summary>Whether no path restrictions apply to the caller.</summary>
    public bool AreNone => _context.IsUnrestricted;

    /// <summary>Checks whether the caller may look up a path.</summary>
    public Refusal? Look(EosPath path) => Check((EntryAction.Stat, path));

    /// <summary>Checks whether the caller may list a directory or change its metadata.</summary>
    public Refusal? Open(EosPath directory) => Check((EntryAction.List, directory));

    /// <summary>Checks whether the caller may create, change or remove a file or link at a path.</summary>
    public Refusal? ChangeFile(EosPath path) => Check((EntryAction.Write, path));

    /// <summary>Checks whether the caller may create or remove a directory at a path.</summary>
    public Refusal? ChangeDirectory(EosPath path) => Check((EntryAction.CreateDirectory, path));

    /// <summary>Checks whether the caller may move or remove a whole directory tree.</summary>
    public Refusal? TakeTree(EosPath path) => Check((EntryAction.MoveTreeOut, path));

    /// <summary>Checks a message to a directory. Unlisted message types need access to the whole directory.</summary>
    public Refusal? Tell(EosPath directory, IForDirectory message) => Check(EntryAction.Of(message, directory));

    /// <summary>Extends the token's scope across a symbolic link that the bearer cannot have created.</summary>
    public void Follow(EosPath link, EosPath target) => _context.Follow(link, target);

    private Refusal? Check((EntryAction Action, EosPath Path) asked) =>
        Authorization
            .Authorize(
                new(_context.Who.Caller, asked.Action, null, null)
                {
                    Path = (asked.Path, _context),
                    Now = SystemClock.Instance.Now,
                }
            )
            .Denial?.At(asked.Path);
}
