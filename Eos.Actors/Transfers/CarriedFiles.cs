using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Small files whose bytes travel with the request for their open, or with its answer. The node's gateway hands them to
/// its data server, where the capability counts as at the data port.
/// </summary>
internal sealed class CarriedFiles
{
    private static readonly ConditionalWeakTable<ActorSystem, CarriedFiles> All = [];

    /// <summary>Null: the node has no data server.</summary>
    private volatile Servers? _servers;

    /// <summary>Those of the node that runs in this system.</summary>
    public static CarriedFiles Of(ActorSystem system) => All.GetOrCreateValue(system);

    /// <param name="threads">Where transfers run: calls of the disk block, and an actor must not.</param>
    public void ServeBy(DataServer files, HandleServer handles, TaskScheduler threads) =>
        _servers = new Servers(files, handles, new TaskFactory(threads));

    public Task<T?> Begin<T>(Func<CarriedFiles, Task<T?>> use) =>
        _servers?.Threads.StartNew(() => use(this)).Unwrap() ?? Task.FromResult(default(T));

    /// <returns>All bytes, checked. Null: this node can't serve them.</returns>
    public async Task<byte[]?> ReadAsync(string capability)
    {
        if (_servers?.Files.Admit(capability, CapabilityOperation.Read, null).Value is not { } admission)
            return null;

        using var share = TakeShare(admission);
        admission = admission.Counted(hearsCalls: false);
        try
        {
            await using var file = (await _servers.Files.OpenReadAsync(admission, alone: false, default)).Value;
            if (file is not { ChecksBlocks: true, Length: <= (long)Capability.SmallBytes })
                return null;

            var bytes = new byte[file.Length];
            return await file.ReadAsync(bytes, 0, default) is (var read, null) && read == bytes.Length ? bytes : null;
        }
        finally
        {
            _servers.Handles.EndRead(admission);
        }
    }

    /// <returns>Null: the file does not begin on this node. Else whether it is stored, and why not.</returns>
    public async Task<TransferOutcome<bool>?> WriteAsync(string capability, ReadOnlyMemory<byte> bytes)
    {
        if (_servers?.Files.Admit(capability, CapabilityOperation.Write, null).Value is not { } admission)
            return null;

        using var share = TakeShare(admission);
        var open = new HandleRequest(capability)
        {
            Checks = grant => UploadChecks.Read(grant.Capability, _ => "", [], null),
        };
        var (file, refusal) = await _servers.Handles.OpenAsync(open, default);
        if (file is null)
            return new(false, refusal);

        try
        {
            refusal = await file.WriteAsync(0, bytes, default) ?? await file.CloseAsync(default);
            return new(refusal is null, refusal);
        }
        finally
        {
            await file.AbandonAsync();
        }
    }

    /// <exception cref="EosException">ENOMEM: too many files are open.</exception>
    private static IDisposable TakeShare(Admission admission)
    {
        var capability = admission.Grant.Capability;
        return OpenFileBudget.OfProcess.Take(capability, capability.Client?.Host ?? "", (long)Capability.SmallBytes);
    }

    private sealed record Servers(DataServer Files, HandleServer Handles, TaskFactory Threads);
}
