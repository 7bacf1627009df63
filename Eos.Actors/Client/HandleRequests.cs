using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Client methods for the <see cref="HandleProtocol"/> requests about open files.</summary>
internal static class HandleRequests
{
    /// <inheritdoc cref="ReopenFile"/>
    public static async Task<string> ReopenAsync(
        this EosClient client,
        DraftReopenRequest ask,
        CancellationToken cancel
    ) =>
        (
            await client.AskAsync<Redirect>(
                head => new HandleProtocol.Reopen(head, ask.Capability, ask.File, ask.Modified, ask.NewSize)
                {
                    GoneSince = ask.DisconnectedAt,
                    AbsentSince = ask.AbsentSince,
                    IsInPlace = ask.IsInPlace,
                    FirstOffset = (ulong)ask.FirstOffset,
                    Avoided = ask.Avoided,
                },
                cancel
            )
        ).Capability;

    /// <inheritdoc cref="RenewFile"/>
    public static Task RenewAsync(this EosClient client, string capability, FileId file, CancellationToken cancel) =>
        client.AskAsync<Done>(head => new HandleProtocol.Renew(head, capability, file), cancel);

    /// <summary>Reports a closed file, without a timeout because a synchronous workflow may be slow.</summary>
    public static Task ClosedAsync(this EosClient client, string capability, FileId file) =>
        client
            .WithoutTimeout()
            .AskAsync<Done>(head => new WorkflowProtocol.FileClosed(head, capability, file), default);

    /// <summary>Opens an update, with a new request if the locations change meanwhile, as in a failover.</summary>
    public static Task<Redirect> OpenUpdateAsync(
        this EosClient client,
        Func<Head, IRequest> request,
        CancellationToken cancel
    ) =>
        Conflicts.RetryAsync(
            () => client.AskAsync<Redirect>(request, cancel),
            error => error.Reason == ErrorReason.ReplicasMoved
        );

    public static Task<Redirect> UpdateHeldAsync(
        this EosClient client,
        string capability,
        long firstOffset,
        ImmutableArray<FsId> avoided,
        CancellationToken cancel
    ) =>
        client.OpenUpdateAsync(
            head => new HandleProtocol.UpdateHeld(head, capability)
            {
                FirstOffset = (ulong)firstOffset,
                Avoided = avoided,
            },
            cancel
        );

    public static Task<Redirect> ReadHeldAsync(
        this EosClient client,
        string capability,
        ImmutableArray<FsId> excluded,
        CancellationToken cancel
    ) => client.AskAsync<Redirect>(head => new HandleProtocol.ReadHeld(head, capability, excluded), cancel);
}
