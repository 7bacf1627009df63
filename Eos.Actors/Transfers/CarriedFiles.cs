using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Small files whose bytes travel with the request for their open, or with its answer. The node's gateway hands them to
/// its <see cref="LocalTransfers"/>.
/// </summary>
internal sealed class CarriedFiles
{
    private static readonly ConditionalWeakTable<ActorSystem, CarriedFiles> All = [];

    /// <summary>Null: the node has no data server.</summary>
    private volatile LocalTransfers? _transfers;

    /// <summary>Those of the node that runs in this system.</summary>
    public static CarriedFiles Of(ActorSystem system) => All.GetOrCreateValue(system);

    public void ServeBy(LocalTransfers transfers) => _transfers = transfers;

    public Task<T?> Begin<T>(Func<CarriedFiles, Task<T?>> use) =>
        _transfers is null ? Task.FromResult(default(T)) : new OneThreadContext().RunLaterAsync(() => use(this));

    /// <returns>All bytes, checked. Null: this node can't serve them.</returns>
    public Task<byte[]?> ReadAsync(string capability) =>
        _transfers!.ReadAsync(capability, TakeShare, ReadAllAsync, default);

    /// <returns>Null: the file does not begin on this node. Else whether it is stored, and why not.</returns>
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
