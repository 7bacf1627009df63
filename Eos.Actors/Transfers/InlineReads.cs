using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Lets a gateway read small files and send bulk replicas through its node's data server.</summary>
internal sealed class InlineReads
{
    private static readonly ConditionalWeakTable<ActorSystem, InlineReads> All = [];

    /// <summary>Null if the node has no data server.</summary>
    private volatile LocalTransfers? _transfers;

    /// <summary>Returns the instance for the node that runs in the actor system.</summary>
    public static InlineReads Of(ActorSystem system) => All.GetOrCreateValue(system);

    public void ServeBy(LocalTransfers transfers) => _transfers = transfers;

    public Task<T?> Begin<T>(Func<InlineReads, Task<T?>> use) =>
        _transfers is null ? Task.FromResult(default(T)) : new OneThreadContext().RunLaterAsync(() => use(this));

    /// <summary>Returns the whole verified file, or null if this node can't serve it.</summary>
    public Task<byte[]?> ReadAsync(string capability) =>
        _transfers!.ReadAsync(capability, TakeShare, file => ReadAllAsync(file, capability), default);

    /// <summary>Serves a gateway on another node. After any failure it uses the data port, which reports it.</summary>
    public async Task<InlineProtocol.Response> RespondAsync(InlineProtocol.ReadFile read)
    {
        var reading = Begin(here => here.ReadAsync(read.Capability));
        await reading.WhenEndedAsync();
        var bytes = reading.IsCompletedSuccessfully ? await reading : null;
        return new(read.Fs, read.Op, IsSuccess: bytes is not null) { Bytes = bytes };
    }

    public Task<InlineProtocol.Response> SendAsync(BulkReplica replica) =>
        _transfers is { Peers: var peers }
            ? new OneThreadContext().RunLaterAsync(() => replica.SendAsync(peers))
            : Task.FromResult(new InlineProtocol.Response(replica.Fs, replica.Op, IsSuccess: false));

    private static async Task<byte[]?> ReadAllAsync(FileReader file, string capability)
    {
        if (file is not { ChecksBlocks: true, Length: <= Capability.SmallBytes })
            return null;
        if (file.Record.Generation > 0 && file.Record.Generation > SignedCapability.Peek(capability)?.Generation)
            return null; // The response that carries the data describes the version that was opened.

        var bytes = new byte[file.Length];
        return await file.ReadAsync(bytes, 0, default) is (var read, null) && read == bytes.Length ? bytes : null;
    }

    /// <exception cref="EosException">Too many files are open.</exception>
    private static IDisposable TakeShare(ChainGrant grant) =>
        OpenFileBudget.OfProcess.Take(grant.Capability, grant.Capability.Client?.Host ?? "", Capability.SmallBytes);
}
