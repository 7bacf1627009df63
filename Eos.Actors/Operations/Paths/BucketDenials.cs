using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// The Deny statements of the buckets that a request of another protocol passes through. <see cref="GrantOperation"/>
/// decides for S3, which says more about its requests. Mutable; belongs to one operation.
/// </summary>
internal sealed class BucketDenials(VirtualIdentity who, IClock clock)
{
    public const string Text = "the policy of the bucket denies this";

    private Dictionary<string, (EosPath Path, BucketPolicy Policy)>? _buckets;

    /// <summary>For each hidden file, the hard link that has led to it.</summary>
    private Dictionary<string, EosPath>? _links;

    public bool IsEmpty => _buckets is null;

    private bool IsExempt => who.IsRoot || who.Proof == Proof.AccessKey;

    public static PolicyCaller CallerOf(VirtualIdentity who) =>
        new(who.Uid == VirtualIdentity.NobodyId ? null : who.Uid, who.Name, who.Caller.Groups);

    /// <summary>
    /// Whether the directory lies among the buckets, so that its policy must be known before it is asked.
    /// </summary>
    public bool Needs(EosPath directory) => directory.Names is ["eos", _, "s3", _] && !IsExempt;

    public void Learn(EosPath path, DirectoryRecord directory)
    {
        if (!IsExempt && BucketPolicy.Of(directory) is { } policy)
            (_buckets ??= [])[$"{path}"] = (path, policy);
    }

    public void FollowHardLink(EosPath link, EosPath file) => (_links ??= [])[$"{file}"] = link;

    /// <summary>The file of hard links has the key of the link that was followed, or else any of its folder.</summary>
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

    /// <summary>Versions and staged uploads count as the file that they belong to.</summary>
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
