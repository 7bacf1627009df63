using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A request to drop replicas or stripes of a file.</summary>
/// <param name="Candidates">The online filesystems whose replicas may be kept.</param>
/// <param name="Capability">A read capability that lists all online filesystems of the file.</param>
internal sealed record DropRequest(FileRecord File, ImmutableArray<FsId> Candidates, string Capability);

/// <summary>Ensures that nothing is dropped until the remaining replicas have been read in full and verified.</summary>
internal sealed class DropGuard(IOperationContext context, OpId request)
{
    /// <summary>Verifies each file's candidates and returns the good ones, in their original order.</summary>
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

    /// <summary>Returns null if enough good replicas remain; else repairs bad ones and returns an error.</summary>
    /// <param name="needed">The number of good replicas that must remain.</param>
    public Refusal? RefuseOrRepair(DropRequest drop, DirectoryProtocol.VerifiedReplicas verified, int needed)
    {
        if (verified.Good.Length >= needed)
            return null;
        var bad = drop.Candidates.RemoveRange(verified.Good);
        context.Order([.. bad.Select(fs => new FstProtocol.VerifyReplica(fs, drop.Capability, Whole: true))]);
        var kind = drop.File.Content.Layout.IsCoded ? "stripes" : "replicas";
        var text = $"nothing was dropped: {verified.Good.Length} good {kind} would stay online, {needed} needed";
        return bad.IsEmpty
            ? new Refusal(Errno.Busy, text)
            : new Refusal(Errno.InputOutput, $"{text}; a repair was requested on filesystem {string.Join(", ", bad)}");
    }
}
