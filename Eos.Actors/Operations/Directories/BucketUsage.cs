using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Caches the usage of all buckets by owner, so that writes in homes do not each query the buckets' parent directory.
/// Buckets that are quota nodes are not included. Thread-safe.
/// </summary>
internal sealed class BucketUsage
{
    private volatile Reading? _last;

    private sealed record Reading(Instant At, ImmutableArray<OwnerUsage> Usage)
    {
        public ILookup<uint, OwnerUsage> ByUser { get; } = Usage.ToLookup(row => row.Owner.Uid);
    }

    /// <summary>Returns the usage of one user's files.</summary>
    public async Task<ImmutableArray<OwnerUsage>> ReadAsync(uint uid, OperationFacts facts, IOperationContext context)
    {
        var last = _last;
        if (last is null || facts.Now < last.At || facts.Now - last.At >= facts.Settings.PathCacheTtl)
            _last = last = new(facts.Now, await QueryAsync(facts, context, last is not null) ?? last?.Usage ?? []);
        return [.. last.ByUser[uid]];
    }

    /// <summary>Returns null if the directory does not respond.</summary>
    /// <param name="hasFallback">Whether to give up early, so that homes stay writable while its node is lost.</param>
    private static async Task<ImmutableArray<OwnerUsage>?> QueryAsync(
        OperationFacts facts,
        IOperationContext context,
        bool hasFallback
    )
    {
        var root = DirectorySession.OfRoot(facts, context);
        root.ReadLinked = _ => Task.FromResult(ImmutableSortedDictionary<string, string>.Empty);
        var path = EosPath.ParseUnchecked(ObjectNames.BucketsOf(facts.Settings.Instance));
        if (await new PathWalker(root).ResolveDirectoryIdAsync(path) is not ({ } place, null))
            return [];

        var query = new QuotaProtocol.ReadQuota(place.Directory, facts.NewOp());
        var reply = await root.AskAsync(query, hasFallback ? facts.Settings.PathPatience : null);
        if (reply is DirectoryProtocol.Gone)
            return [];
        return (reply as QuotaProtocol.QuotaRead)?.Usage;
    }
}
