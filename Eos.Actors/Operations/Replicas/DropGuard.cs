using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A file of which replicas or stripes are to be dropped.</summary>
/// <param name="Candidates">The online filesystems whose replicas may stay.</param>
/// <param name="Capability">For reading the file; it names all its online filesystems.</param>
internal sealed record DropRequest(FileRecord File, ImmutableArray<FsId> Candidates, string Capability);

/// <summary>Nothing is dropped before the replicas that stay have been read whole and found right.</summary>
internal sealed class DropGuard(IOperationContext context, OpId request)
{
    /// <summary>The good ones among the candidates of each file, in the order of the candidates.</summary>
    public async Task<ImmutableArray<DirectoryProtocol.VerifiedReplicas>> VerifyAsync(
        params IReadOnlyList<DropRequest> drops
    )
    {
        var results = await context.OrderAsync([
            .. from drop in drops
            from fs in drop.Candidates
            select new ReplicaOrder(fs, request, OrderKind.Verify, drop.File.Id, drop.Capability),
        ]);
        var good = results.Where(result => result.IsGood).Select(result => (result.File, result.Fs)).ToHashSet();
        return
        [
            .. drops.Select(drop => new DirectoryProtocol.VerifiedReplicas(
                drop.File.Id,
                drop.File.Open,
                drop.File.Content.Generation,
                [.. drop.Candidates.Where(fs => good.Contains((drop.File.Id, fs)))]
            )),
        ];
    }

    /// <summary>Why the drop would leave too few good replicas; null: it does not. Bad ones get repaired.</summary>
    /// <param name="needed">How many good ones must stay.</param>
    public Refusal? RefuseOrRepair(DropRequest drop, DirectoryProtocol.VerifiedReplicas verified, int needed)
    {
        if (verified.Good.Length >= needed)
            return null;
        var bad = drop.Candidates.RemoveRange(verified.Good);
        context.Order([.. bad.Select(fs => new FstProtocol.VerifyReplica(fs, drop.Capability, Whole: true))]);
        var kind = drop.File.Content.Layout.IsCoded ? "stripes" : "replicas";
        var text = $"nothing is dropped: {verified.Good.Length} good {kind} would stay online, {needed} needed";
        return bad.IsEmpty
            ? new Refusal(Errno.Busy, text)
            : new Refusal(Errno.InputOutput, $"{text}; a repair is ordered on filesystem {string.Join(", ", bad)}");
    }
}
