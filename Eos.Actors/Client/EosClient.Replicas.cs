using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Replica methods manage the locations and layouts of files, and are intended for root.</remarks>
public sealed partial class EosClient
{
    /// <summary>Schedules the creation of missing replicas and the removal of excess and lost ones.</summary>
    /// <param name="excluded">The filesystems that must not receive a new replica.</param>
    public Task<ImmutableArray<ReplicaWork>> AdjustReplicasAsync(
        string path,
        bool keepsAll = false,
        ImmutableArray<FsId>? excluded = null,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .ArrangeAsync(head => new AdjustReplicas(head, path, keepsAll) { Excluded = excluded ?? [] }, cancel);

    /// <summary>Schedules a file to be read and repaired on one filesystem, or on all that hold it.</summary>
    /// <param name="glance">Whether to check only that the replicas exist.</param>
    public Task<ImmutableArray<ReplicaWork>> VerifyReplicasAsync(
        string path,
        FsId? fs = null,
        bool glance = false,
        FstProtocol.Correction corrects = FstProtocol.Correction.None,
        ulong rate = 0,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .ArrangeAsync(
                head => new VerifyReplicas(head, path, fs)
                {
                    Glance = glance,
                    Corrects = corrects,
                    Rate = rate,
                },
                cancel
            );

    /// <summary>
    /// Schedules a copy of the replica on the source filesystem. If <paramref name="moves"/> is true, the source
    /// replica is dropped afterwards.
    /// </summary>
    public Task<ImmutableArray<ReplicaWork>> CopyReplicaAsync(
        string path,
        FsId source,
        FsId target,
        bool moves = false,
        CancellationToken cancel = default
    ) => NotNull(path).ArrangeAsync(head => new CopyReplica(head, path, source, target, moves), cancel);

    /// <summary>
    /// Changes the layout of a file without moving any data. A null argument keeps the current value.
    /// </summary>
    public Task ChangeLayoutAsync(
        string path,
        int? stripes = null,
        LayoutId? type = null,
        ChecksumType? checksum = null,
        CancellationToken cancel = default
    ) => NotNull(path).AskAsync<Done>(head => new ChangeLayout(head, path, stripes, type, checksum), cancel);

    /// <summary>
    /// Rewrites the contents of a file in another layout, keeping its id. The task completes when the conversion
    /// finishes, or after a few seconds while the conversion continues.
    /// </summary>
    public Task<ImmutableArray<ReplicaWork>> ConvertAsync(
        string path,
        LayoutId layout,
        CancellationToken cancel = default
    ) => NotNull(path).ArrangeAsync(head => new ConvertFile(head, path, layout), cancel);

    /// <summary>Drops the replica of a file on the specified filesystem.</summary>
    public Task DropReplicaAsync(string path, FsId fs, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<Done>(head => new DropReplica(head, path, fs), cancel);

    /// <summary>Queries the server of each replica for its state, without transferring file contents.</summary>
    public Task<ImmutableArray<ReplicaState>> CheckReplicasAsync(
        FileInformation file,
        CancellationToken cancel = default
    ) => new ReplicaCheck(NotNull(file)).RunAsync(file, cancel);

    private async Task<ImmutableArray<ReplicaWork>> ArrangeAsync(Func<Head, IRequest> request, CancellationToken cancel)
    {
        CallerContext.Leave();
        return (await AskAsync<Arranged>(request, cancel)).Work;
    }
}
