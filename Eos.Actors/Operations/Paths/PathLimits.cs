using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Where a caller may go at all, whatever directories allow: nobody above the public levels only, the bearer of a token
/// within its paths or scopes. Asked for each object that a request touches, by its path without symbolic links.
/// Refused with EACCES; null: open. Mutable: learns where links lead. Belongs to one operation.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PathLimits(VirtualIdentity who, int publicAccessLevel)
{
    private TokenScope? _scope = who.Caller.Token is { } token ? new TokenScope(token.Paths, token.Tree) : null;

    /// <summary>What bucket policies deny, on the paths that were walked.</summary>
    internal BucketDenials Denials { get; init; } = new(who, SystemClock.Instance);

    /// <summary>Nothing is closed to this caller.</summary>
    public bool AreNone =>
        _scope is null && who.Scopes is null && who.Uid != VirtualIdentity.NobodyId && Denials.IsEmpty;

    /// <summary>To see what has a name.</summary>
    public Refusal? Look(EosPath path) => Check(path, (scope, text) => scope.Has(text));

    /// <summary>To list a directory, or to change what it is.</summary>
    public Refusal? Open(EosPath directory) =>
        Check(directory, (scope, text) => scope.HasDirectory(text)) ?? Denials.Listing(directory);

    /// <summary>To make, change or take away a file or link of this name.</summary>
    public Refusal? ChangeFile(EosPath path) => CheckFile(path) ?? Denials.Object(path, "PutObject");

    internal Refusal? RemoveFile(EosPath path) => CheckFile(path) ?? Denials.Object(path, "DeleteObject");

    /// <summary>To rename a file, or to give it a second name.</summary>
    internal Refusal? TakeFile(EosPath path) => CheckFile(path) ?? Denials.Object(path, "GetObject", "DeleteObject");

    /// <summary>To make or take away a directory of this name.</summary>
    public Refusal? ChangeDirectory(EosPath path) =>
        Check(path, (scope, _) => scope.HasNamesIn(path.Parent.ToString()));

    /// <summary>To move or remove a directory with all below it as one thing.</summary>
    public Refusal? TakeTree(EosPath path) =>
        Check(path, (scope, _) => scope.Tree && scope.HasNamesIn(path.Parent.ToString()))
        ?? Denials.Tree(path, "GetObject", "PutObject", "DeleteObject");

    /// <summary>To say something to a directory. What is not listed here needs the whole directory.</summary>
    public Refusal? Tell(EosPath directory, IForDirectory message) =>
        message switch
        {
            _ when AreNone => null,
            DirectoryProtocol.Lookup { Name.Length: 0 } => Look(directory),
            DirectoryProtocol.Lookup x => Look(directory.Child(x.Name)),
            DirectoryProtocol.MakeChild x => ChangeDirectory(directory.Child(x.Name)),
            DirectoryProtocol.RemoveFile x => RemoveFile(directory.Child(x.Name)),
            DirectoryProtocol.IFileCommand x => ChangeFile(directory.Child(x.Name)),
            _ => Open(directory),
        };

    /// <summary>A symbolic link was followed that the bearer of a token cannot have placed.</summary>
    public void Follow(EosPath link, EosPath target) => _scope = _scope?.After(link.ToString(), target.ToString());

    /// <summary>
    /// A token says where its paths led when it was issued, and no link adds to that. An older token does not say it,
    /// and follows root's links in root's directories.
    /// </summary>
    internal void FollowLinkOfRoot(EosPath link, string target)
    {
        if (who.Token is { RealPaths.IsEmpty: true } && link.Parent.Follow(target).Path is { } path)
            Follow(link, path);
    }

    /// <summary>To rename: the bearer must not be able to do more with an entry under its new name.</summary>
    internal Refusal? Move(EosPath from, EosPath to, bool isDirectory)
    {
        if (who.Scopes is not { } scopes)
            return null;
        if (isDirectory && who.Proof == Proof.Issuer && !scopes.At($"{from}").HasFlag(Activities.Delete))
            return new Refusal(Errno.AccessDenied, $"{from}: renaming a directory needs the scope storage.modify");
        return scopes.GainsByMove($"{from}", $"{to}")
            ? new Refusal(Errno.AccessDenied, $"{to}: the token allows more there than at {from}")
            : null;
    }

    private Refusal? CheckFile(EosPath path) => Check(path, (scope, text) => scope.HasFile(text), isFile: true);

    private Refusal? Check(EosPath path, Func<TokenScope, string, bool> isCovered, bool isFile = false)
    {
        if (who.Uid == VirtualIdentity.NobodyId && path.Names.Length >= publicAccessLevel)
            return No($"the public sees {publicAccessLevel - 1} levels only");
        if ((isFile ? who.Scopes?.ForFile($"{path}") : who.Scopes) is { } scopes)
            return scopes.Allow($"{path}") ? null : No("the token does not allow that here");
        return _scope is null || isCovered(_scope, path.ToString()) ? null : No("the token is for other paths");

        Refusal No(string why) => new(Errno.AccessDenied, $"{path}: {why}");
    }
}
