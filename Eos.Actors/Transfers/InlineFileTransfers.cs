using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Transfers small files inline, in the open request or its response. The gateway passes them to the node's
/// <see cref="LocalTransfers"/>.
/// </summary>
internal sealed class InlineFileTransfers
{
    private static readonly ConditionalWeakTable<ActorSystem, InlineFileTransfers> All = [];

    /// <summary>Null if the node has no data server.</summary>
    private volatile LocalTransfers? _transfers;

    /// <summary>Returns the instance for the node that runs in the actor system.</summary>
    public static InlineFileTransfers Of(ActorSystem system) => All.GetOrCreateValue(system);

    public void ServeBy(LocalTransfers transfers) => _transfers = transfers;

    public Task<T?> Begin<T>(Func<InlineFileTransfers, Task<T?>> use) =>
        _transfers is null ? Task.FromResult(default(T)) : new OneThreadContext().RunLaterAsync(() => use(this));

    /// <summary>Returns the whole verified file, or null if this node can't serve it.</summary>
    public Task<byte[]?> ReadAsync(string capability) =>
        _transfers!.ReadAsync(capability, TakeShare, ReadAllAsync, default);

    /// <summary>Stores a file and returns the outcome, or null if this node is not the head for it.</summary>
    public async Task<TransferOutcome<FileHandle>?> WriteAsync(string capability, ReadOnlyMemory<byte> bytes) =>
        _transfers!.AdmitWrite(capability).Value is { } to
            ? await _transfers.WriteAsync(to, TakeShare, file => file.WriteAsync(0, bytes, default), default)
            : null;

    private static async Task<byte[]?> ReadAllAsync(FileReader file)
    {
        if (file is not { ChecksBlocks: true, Length: <= Capability.SmallBytes })
            return null;

        var bytes = new byte[file.Length];
        return await file.ReadAsync(bytes, 0, default) is (var read, null) && read == bytes.Length ? bytes : null;
    }

    /// <exception cref="EosException">Too many files are open.</exception>
    private static IDisposable TakeShare(ChainGrant grant) =>
        OpenFileBudget.OfProcess.Take(grant.Capability, grant.Capability.Client?.Host ?? "", Capability.SmallBytes);
}
