using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Converts the text in a request, which is a path or a file or directory id, into a path.</summary>
internal sealed class PathParser(DirectorySession session, PathWalker walker, Func<bool> takesDetached)
{
    /// <summary>
    /// The error text for the id of a file that does not exist but may have existed; "tombstone" is EOS's term.
    /// </summary>
    private const string Tombstone = "no such file, or only its deletion tombstone";

    /// <summary>
    /// The requested file if it was removed but still has a record, and the directory with that record. Set only if
    /// <c>TakesDetached</c>; <see cref="ParseAsync"/> finds no path for such a file.
    /// </summary>
    public (DirectoryId Keeper, FileEntry File)? Detached { get; private set; }

    /// <summary>The paths that ids were resolved to.</summary>
    public ImmutableDictionary<string, string> PathsOfIds { get; private set; } =
        ImmutableDictionary<string, string>.Empty;

    /// <summary>Parses a path, an id such as <c>fid:12</c>, or <c>cid:7/name</c>.</summary>
    public async Task<Result<EosPath>> ParseAsync(string text)
    {
        if (EntryNumber.IsOne(text))
        {
            var found = await (
                text.Split('/', 2) is [var directory, var name] ? FindInAsync(directory, name) : FindByIdAsync(text)
            );
            if (found.End is null)
                PathsOfIds = PathsOfIds.SetItem(text, $"{found.Value}");
            return found;
        }
        var (path, refusal) = EosPath.Parse(PathMap.Apply(session.Facts.Instance(), text));
        if (path is null)
            return session.Refuse(refusal!);
        if (session.Authorize(EntryAction.Stat, path) is { } denied)
            return session.Refuse(denied, path);
        if (PathRoute.Find(session.Facts.Instance(), session.Facts.Endpoints(), path.ToString()) is { } route)
            return new(new Elsewhere(session.Op, path.ToString(), route.Host, route.Port, route.HttpPort));
        return path;
    }

    /// <summary>Checks whether an id that was parsed has another path by now.</summary>
    public async Task<bool> HasIdMovedAsync()
    {
        foreach (var (text, path) in PathsOfIds)
        {
            if (await ParseAsync(text) is ({ } current, null) && $"{current}" != path)
                return true;
        }
        return false;
    }

    /// <summary>Parses the path of a file; a trailing slash is an error.</summary>
    /// <param name="ofDirectory">The error to return for a directory.</param>
    public async Task<Result<EosPath>> ParseFileAsync(string text, Errno ofDirectory = Errno.IsADirectory)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        if (!path.IsRoot && !path.MustBeDirectory)
            return path;
        var isDirectory = ofDirectory == Errno.Exists ? "file exists" : "is a directory";
        if (path.IsRoot)
            return session.Refuse(ofDirectory, $"/: {isDirectory}");

        var (there, missing) = await walker.LookUpInParentAsync(path, follow: true);
        if (missing is not null)
            return new(missing);
        if (session.Authorize(EntryAction.Enter, there.Path, there.Found.Self, there.Found.Entry) is { } denied)
            return session.Refuse(denied, path);
        return there.Found.Entry switch
        {
            null => session.Refuse(Errno.NoEntry, $"{path}/: no such directory"),
            FileEntry { File.IsLink: false } => session.Refuse(Errno.NotADirectory, $"{path}: is not a directory"),
            _ => session.Refuse(ofDirectory, $"{path}: {isDirectory}"),
        };
    }

    /// <summary>Resolves a name in a directory that is given by id, so its path may have any length.</summary>
    private async Task<Result<EosPath>> FindInAsync(string directory, string name)
    {
        if (EosPath.CheckName(name) is { } refusal)
            return session.Refuse(refusal);
        var (parent, end) = await FindByIdAsync(directory);
        if (end is not null)
            return new(end);
        var path = parent.Child(name);
        return session.Authorize(EntryAction.Stat, path) is { } denied ? session.Refuse(denied, path) : path;
    }

    private async Task<Result<EosPath>> FindByIdAsync(string text)
    {
        var (number, refusal) = EntryNumber.Parse(text);
        if (refusal is not null)
            return session.Refuse(refusal);
        if (TreeSnapshotPaths.Handles(number, session.Facts))
            return await new TreeSnapshotPaths(session, walker).FindAsync(number) is { } shown
                ? shown
                : session.Refuse(Errno.NoEntry, $"{text}: no such entry in a snapshot");
        var names = new Stack<string>();
        var at = number.Directory;
        if (number.File is { } file)
        {
            var spot = await session.ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file));
            if (spot is { Name.Length: > 0 } named)
            {
                names.Push(named.Name);
                at = named.Directory;
            }
            else if (takesDetached() && spot is { } keeper)
            {
                if (await FindDetachedAsync(text, keeper.Directory, file) is { } denied)
                    return denied;
            }
        }
        if (await session.AscendAsync(at, names) is { } path && (session.Who.IsRoot || !IsPreserved(path)))
            return await walker.MayReachAsync(path)
                ? path
                : session.Refuse(Errno.AccessDenied, $"{text}: no permission");
        if (!session.HasIndexes)
            return session.Refuse(
                Errno.NotSupported,
                $"{text}: this instance has no indexes, so entries cannot be found by id"
            );
        return session.Refuse(Errno.NoEntry, $"{text}: {(number.File is null ? "no such directory" : Tombstone)}");
    }

    private async Task<Refused?> FindDetachedAsync(string text, DirectoryId keeper, FileId file)
    {
        var reply = await session.AskAsync(new DirectoryProtocol.LookDetached(keeper, session.Facts.NewOp(), file));
        if (reply is not DirectoryProtocol.DetachedFound { File: { } found })
            return null;
        if (!MaySee(found.File))
            return session.Refuse(
                Errno.AccessDenied,
                $"{text}: only its owner and administrators can see a removed file"
            );
        Detached = (keeper, found);
        return null;
    }

    /// <summary>Checks whether the caller may see a removed file, to which no directory's rules apply.</summary>
    private bool IsPreserved(EosPath path) =>
        RecycleBin.IsInside(path, TreeSnapshotStore.RootOf(session.Facts.Settings.Instance));

    private bool MaySee(FileRecord file) =>
        session.Caller.Token is null
        && session.Who.Scopes is null
        && (
            session.Caller.IsPrivileged
            || (session.Caller.Uid == file.Owner.Uid && session.Caller.Uid != VirtualIdentity.NobodyId)
        );
}
