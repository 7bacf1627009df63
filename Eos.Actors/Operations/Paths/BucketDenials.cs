using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Applies the Deny statements of the buckets on a non-S3 request's path. S3 requests carry more detail and use
/// <see cref="GrantOperation"/>. Mutable; owned by one operation.
/// </summary>
internal sealed class BucketDenials(VirtualIdentity who, IClock clock)
{
    public const string Text = "the bucket policy denies this request";

    private Dictionary<string, (EosPath Path, BucketPolicy Policy)>? _buckets;

    /// <summary>Maps each hidden target file to the hard link through which it was reached.</summary>
    private Dictionary<string, EosPath>? _links;

    public bool IsEmpty => _buckets is null;

    private bool IsExempt => who.IsRoot || who.Proof == Proof.AccessKey;

    public static PolicyCaller CallerOf(VirtualIdentity who) =>
        new(who.Uid == VirtualIdentity.NobodyId ? null : who.Uid, who.Name, who.Caller.Groups);

    /// <summary>
    /// Checks whether a directory is in the buckets directory, so that its policy must be loaded first.
    /// </summary>
    public bool NeedsPolicyOf(EosPath directory) => directory.Names is ["eos", _, "s3", _] && !IsExempt;

    public void Learn(EosPath path, DirectoryRecord directory)
    {
        if (!IsExempt && BucketPolicy.Of(directory) is { } policy)
            (_buckets ??= [])[$"{path}"] = (path, policy);
    }

    public void FollowHardLink(EosPath link, EosPath file) => (_links ??= [])[$"{file}"] = link;

    /// <summary>Checks an object. A hard link target counts as the link used, else as any key beside it.</summary>
    public Refusal? Object(EosPath path, params string[] actions)
    {
        if (IsEmpty || path.Role != EntryRole.HardLinkTarget)
            return OfKey(path);
        return _links?.GetValueOrDefault($"{path}") is { } link
            ? OfKey(link) ?? OfKey(path)
            : Tree(path.Parent, actions);

        Refusal? OfKey(EosPath name) => Check(name, key => new([.. actions], key, Context()));
    }

    public Refusal? Tree(EosPath path, params string[] actions) =>
        Check(path, key => new([.. actions], PrefixOf(key), Context()) { IsTree = true });

    public Refusal? Listing(EosPath directory) =>
        Check(directory, key => new(["ListBucket"], null, Context().Add("s3:prefix", PrefixOf(key))));

    private static string PrefixOf(string key) => key.Length == 0 ? "" : $"{key}/";

    /// <summary>Builds the S3 key of a path. Versions and staged uploads map to the key of their file.</summary>
    private static string KeyOf(IEnumerable<string> names)
    {
        var key = new List<string>();
        foreach (var name in names)
        {
            key.Add(EntryRoles.VisibleName(name));
            if (EntryRoles.OfName(name) == EntryRole.VersionDirectory)
                break;
        }
        return string.Join('/', key);
    }

    private System.Collections.Immutable.ImmutableSortedDictionary<string, string> Context() =>
        PolicyCondition.ContextOf(who.Host, clock.Now);

    private Refusal? Check(EosPath path, Func<string, PolicyRequest> request) =>
        _buckets?.Any(bucket =>
            Scopes.IsWithin($"{path}", bucket.Key)
            && bucket.Value.Policy.Evaluate(
                CallerOf(who),
                request(KeyOf(path.Names.Skip(bucket.Value.Path.Names.Length))) with
                {
                    IsForeign = true,
                }
            ) == PolicyEffect.Deny
        ) == true
            ? new Refusal(Errno.AccessDenied, $"{path}: {Text}")
            : null;
}
