using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Restricts paths regardless of directory permissions: the user <c>nobody</c> to the public levels, and a token bearer
/// to the token's paths or scopes. Each check takes a path with symbolic links resolved and returns EACCES, or null if
/// allowed. Mutable, because it records followed links; owned by one operation.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PathLimits(VirtualIdentity who, int publicAccessLevel)
{
    private TokenScope? _scope = who.Caller.Token is { } token ? new TokenScope(token.Paths, token.Tree) : null;

    /// <summary>The Deny statements of the bucket policies on the paths resolved so far.</summary>
    internal BucketDenials Denials { get; init; } = new(who, SystemClock.Instance);

    /// <summary>Whether no path restrictions apply to the caller.</summary>
    public bool AreNone =>
        _scope is null && who.Scopes is null && who.Uid != VirtualIdentity.NobodyId && Denials.IsEmpty;

    /// <summary>Checks whether the caller may look up a path.</summary>
    public Refusal? Look(EosPath path) => Check(path, (scope, text) => scope.Has(text));

    /// <summary>Checks whether the caller may list a directory or change its metadata.</summary>
    public Refusal? Open(EosPath directory) =>
        Check(directory, (scope, text) => scope.HasDirectory(text)) ?? Denials.Listing(directory);

    /// <summary>Checks whether the caller may create, change or remove a file or link at a path.</summary>
    public Refusal? ChangeFile(EosPath path) => CheckFile(path) ?? Denials.Object(path, "PutObject");

    internal Refusal? RemoveFile(EosPath path) => CheckFile(path) ?? Denials.Object(path, "DeleteObject");

    /// <summary>Checks whether the caller may rename a file or create a hard link to it.</summary>
    internal Refusal? TakeFile(EosPath path) => CheckFile(path) ?? Denials.Object(path, "GetObject", "DeleteObject");

    /// <summary>Checks whether the caller may create or remove a directory at a path.</summary>
    public Refusal? ChangeDirectory(EosPath path) =>
        Check(path, (scope, _) => scope.HasNamesIn(path.Parent.ToString()));

    /// <summary>Checks whether the caller may move or remove a whole directory tree.</summary>
    public Refusal? TakeTree(EosPath path) =>
        Check(path, (scope, _) => scope.Tree && scope.HasNamesIn(path.Parent.ToString()))
        ?? Denials.Tree(path, "GetObject", "PutObject", "DeleteObject");

    /// <summary>Checks a message to a directory. Unlisted message types need access to the whole directory.</summary>
    public Refusal? Tell(EosPath directory, IForDirectory message) =>
        message switch
        {
            _ when AreNone => null,
            DirectoryProtocol.Lookup { Name.Length: 0 } => Look(directory),
            DirectoryProtocol.Lookup x => Look(directory.Child(x.Name)),
            DirectoryProtocol.MakeChild x => ChangeDirectory(directory.Child(x.Name)),
            DirectoryProtocol.RemoveFile x => RemoveFile(directory.Child(x.Name)),
            KeyCommands.AlterKey { Change.Action: KeyAction.Remove } x => RemoveFile(directory.Child(x.Name)),
            DirectoryProtocol.IFileCommand x => ChangeFile(directory.Child(x.Name)),
            _ => Open(directory),
        };

    /// <summary>Extends the token's scope across a symbolic link that the bearer cannot have created.</summary>
    public void Follow(EosPath link, EosPath target) => _scope = _scope?.After(link.ToString(), target.ToString());

    /// <summary>
    /// Extends an older token's scope across a root-owned link in a root-owned directory. Newer tokens store their
    /// resolved paths when issued, and links never extend them.
    /// </summary>
    internal void FollowLinkOfRoot(EosPath link, string target)
    {
        if (who.Token is { RealPaths.IsEmpty: true } && link.Parent.Follow(target).Path is { } path)
            Follow(link, path);
    }

    /// <summary>Checks a rename. The token must not allow more at the new path than at the old one.</summary>
    internal Refusal? Move(EosPath from, EosPath to, bool isDirectory)
    {
        if (who.Scopes is not { } scopes)
            return null;
        if (isDirectory && who.Proof == Proof.Issuer && !scopes.At($"{from}").HasFlag(Activities.Delete))
            return new Refusal(Errno.AccessDenied, $"{from}: renaming a directory needs the scope storage.modify");
        return scopes.GainsByMove($"{from}", $"{to}")
            ? new Refusal(Errno.AccessDenied, $"{to}: the token allows more at this path than at {from}")
            : null;
    }

    private Refusal? CheckFile(EosPath path) => Check(path, (scope, text) => scope.HasFile(text), isFile: true);

    private Refusal? Check(EosPath path, Func<TokenScope, string, bool> isCovered, bool isFile = false)
    {
        if (who.Uid == VirtualIdentity.NobodyId && path.Names.Length >= publicAccessLevel)
            return No($"public access is limited to {publicAccessLevel - 1} directory levels");
        if ((isFile ? who.Scopes?.ForFile($"{path}") : who.Scopes) is { } scopes)
            return scopes.Allow($"{path}") ? null : No("the token does not allow this operation on this path");
        return _scope is null || isCovered(_scope, path.ToString()) ? null : No("the token is not valid for this path");

        Refusal No(string why) => new(Errno.AccessDenied, $"{path}: {why}");
    }
}
