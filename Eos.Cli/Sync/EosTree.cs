using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>What all directories on the Eos side of a sync have in common.</summary>
internal sealed class EosTree(EosClient client)
{
    private readonly ConcurrentDictionary<string, Task<ImmutableSortedDictionary<string, string>>> _linked = [];

    public EosClient Client => client;

    /// <summary>The caller's uid and gid, or null if the caller is root or the tree is the source.</summary>
    public Owner? Creator { get; private init; }

    /// <summary>The path of the directory that holds the buckets, or null if the tree is the source.</summary>
    public string? Buckets { get; private init; }

    /// <summary>The paths of the homes and team directories.</summary>
    public HashSet<string> Homes { get; } = [];

    /// <summary>Prepares the instance as a target, and opens the directory that will contain the tree.</summary>
    public static async Task<ISyncDirectory> OpenTargetAsync(EosClient client, string parent, CancellationToken cancel)
    {
        var version = await client.VersionAsync(cancel);
        var who = (await client.AdministerAsync("whoami", "", [], cancel: cancel)).Records[0];
        var buckets = BucketsOf(version);
        var tree = new EosTree(client)
        {
            Creator = IdOf("uid") == 0 ? null : new Owner(IdOf("uid"), IdOf("gid")),
            Buckets = buckets,
        };
        var real = RemotePath.IsWithin(parent, buckets) ? parent : await FindRealPathAsync(client, parent, cancel);
        if (RemotePath.IsWithin(real, buckets))
            return await BucketDirectory.OpenAsync(tree, real, cancel);

        foreach (var home in await ListHomesAsync(client, cancel))
            tree.Homes.Add(
                RemotePath.IsWithin(home, real) ? RemotePath.Resolve(parent, $"./{home[real.Length..]}") : home
            );
        return new EosDirectory(tree, parent);

        uint IdOf(string key) => uint.Parse(who[key]!, CultureInfo.InvariantCulture);
    }

    public static string BucketsOf(InstanceVersion version) => ObjectNames.BucketsOf(version.Instance["eos".Length..]);

    /// <summary>Resolves the symbolic links in a path, as far as the path exists and the caller may see it.</summary>
    public static async Task<string> FindRealPathAsync(EosClient client, string path, CancellationToken cancel)
    {
        try
        {
            var found = await client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, cancel);
            return found.RealPath.Length == 0 ? path : RemotePath.Resolve("/", found.RealPath);
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            return path == "/"
                ? path
                : RemotePath.Join(
                    await FindRealPathAsync(client, RemotePath.Parent(path), cancel),
                    RemotePath.Name(path)
                );
        }
    }

    /// <summary>Returns the directories above a path. One that the caller may not see counts as closed.</summary>
    public async Task<List<DirectoryAccess>> ListAncestorsAsync(string path, CancellationToken cancel)
    {
        var ancestors = new List<DirectoryAccess>();
        var real = await FindRealPathAsync(client, path, cancel);
        foreach (var ancestor in RemotePath.Ancestors(real))
        {
            try
            {
                var (mode, owner, _, _) = (await client.StatAsync(ancestor, cancel)).Attributes;
                var attributes = await WithLinkedAttributesAsync(
                    await client.AttributesAsync(ancestor, cancel),
                    cancel
                );
                var names = real[ancestor.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
                var isDenied = BucketDenials.Find(attributes, names).Any();
                ancestors.Add(new(owner, mode, attributes) { HasBucketDenials = isDenied });
            }
            catch (EosException refusal) when (refusal.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.NoEntry)
            {
                ancestors.Add(DirectoryAccess.Closed);
            }
        }

        return ancestors;
    }

    /// <summary>Adds the attributes that a directory takes from the one that its link attribute names.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> WithLinkedAttributesAsync(
        ImmutableSortedDictionary<string, string> own,
        CancellationToken cancel
    ) =>
        own.TryGetValue(AttributeKeys.Link, out var link)
            ? (await _linked.GetOrAdd(link, ReadLinkedAsync, cancel)).SetItems(own)
            : own;

    /// <summary>Returns no paths to a caller who may not list accounts.</summary>
    private static async Task<List<string>> ListHomesAsync(EosClient client, CancellationToken cancel)
    {
        try
        {
            var users = await client.AdministerAsync("user", "ls", [], cancel: cancel);
            var teams = await client.AdministerAsync("team", "ls", [], cancel: cancel);
            return
            [
                .. users.Records.Concat(teams.Records).Select(one => one["home"] ?? one["directory"]).OfType<string>(),
            ];
        }
        catch (EosException refusal) when (refusal.Why is Errno.NotPermitted or Errno.AccessDenied)
        {
            return [];
        }
    }

    /// <summary>Reads a linked directory. If the caller may not, its ACL is assumed to let everybody read.</summary>
    private async Task<ImmutableSortedDictionary<string, string>> ReadLinkedAsync(string link, CancellationToken cancel)
    {
        try
        {
            return (await client.AttributesAsync(link, cancel)).Remove(AttributeKeys.EnforceQuota);
        }
        catch (EosException failure) when (failure.Why is Errno.NoEntry or Errno.AccessDenied or Errno.NotPermitted)
        {
            return failure.Why == Errno.NoEntry ? NoOptions : NoOptions.Add(AttributeKeys.SysAcl, "z:r");
        }
    }
}
