using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Collects what the path rules need while paths are resolved: the credential's scope, the ancestors' bucket policies
/// and the links that were followed. Mutable; owned by one operation.
/// </summary>
internal sealed class PathContext(VirtualIdentity who, int publicAccessLevel)
{
    private Dictionary<string, (EosPath Path, BucketPolicy Policy)>? _buckets;
    private Dictionary<string, EosPath>? _links;
    private Dictionary<uint, VirtualIdentity>? _shareOwners;
    private DirectoryId _lastAdded;

    public VirtualIdentity Who => who;

    /// <summary>The users whose Deny in a bucket policy counts: the caller, and the owners of its shares.</summary>
    public IEnumerable<VirtualIdentity> Users => _shareOwners?.Values.Append(who) ?? [who];

    /// <summary>The path depth at and below which the user <c>nobody</c> has no access.</summary>
    public int PublicAccessLevel => publicAccessLevel;

    /// <summary>The paths of the caller's token, or null if there is no token.</summary>
    public TokenScope? TokenPaths { get; private set; } =
        who.Caller.Token is { } token ? new TokenScope(token.Paths, token.Tree) : null;

    /// <summary>The path of <c>proc</c> with a final slash, once a walk has passed a tree that leaves it out.</summary>
    public string? Proc { get; private set; }

    /// <summary>The buckets with a policy on the paths resolved so far, or null if there are none.</summary>
    public IEnumerable<(EosPath Path, BucketPolicy Policy)>? Buckets => _buckets?.Values;

    /// <summary>Whether no path rule applies to the caller.</summary>
    public bool IsUnrestricted =>
        TokenPaths is null && who.Scopes is null && who.Uid != VirtualIdentity.NobodyId && _buckets is null;

    /// <summary>False for root, and for S3, whose requests are checked against the policy as a whole.</summary>
    private bool NeedsPolicies => !who.IsRoot && who.Proof != Proof.AccessKey;

    /// <summary>Checks whether a directory's record must be read first, because it may have a policy.</summary>
    public bool NeedsPolicyOf(DirectoryId directory) => NeedsPolicies && directory != _lastAdded;

    /// <summary>Checks whether a walk must add a directory, because it limits the paths below it.</summary>
    public bool IsLimiting(DirectoryRecord directory) =>
        IsAboveProc(directory) || directory.Attributes.ContainsKey(BucketPolicy.Key);

    private bool IsAboveProc(DirectoryRecord directory) =>
        directory.HoldsProc && TokenPaths is not null && Proc is null;

    public void AddDirectory(EosPath path, DirectoryRecord directory)
    {
        _lastAdded = directory.Id;
        if (IsAboveProc(directory))
            Proc = $"{path}/proc/";
        if (NeedsPolicies && BucketPolicy.Of(directory) is { } policy)
            (_buckets ??= [])[$"{path}"] = (path, policy);
    }

    public void AddShareOwner(VirtualIdentity owner)
    {
        if (!owner.IsRoot)
            (_shareOwners ??= [])[owner.Uid] = owner;
    }

    public void FollowHardLink(EosPath link, EosPath file) => (_links ??= [])[$"{file}"] = link;

    /// <summary>Returns the hard link through which a hidden target was reached, or null.</summary>
    public EosPath? LinkTo(EosPath file) => _links?.GetValueOrDefault($"{file}");

    /// <summary>Extends the token's scope across a symbolic link that the bearer cannot have created.</summary>
    public void Follow(EosPath link, EosPath target) => TokenPaths = TokenPaths?.After($"{link}", $"{target}");

    /// <summary>
    /// Extends an older token's scope across a root-owned link in a root-owned directory. Newer tokens store their
    /// resolved paths when issued, and links never extend them.
    /// </summary>
    public void FollowLinkOfRoot(EosPath link, string target)
    {
        if (who.Token is { RealPaths.IsEmpty: true } && link.Parent.Follow(target).Path is { } path)
            Follow(link, path);
    }
}
