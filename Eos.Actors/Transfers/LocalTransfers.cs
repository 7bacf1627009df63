using Eos.Fst;

namespace Eos.Transfers;

/// <summary>
/// Runs whole-file reads and uploads on this node's data server for clients of other endpoints. Capabilities are
/// validated as on the data port.
/// </summary>
internal sealed class LocalTransfers(DataServer files, HandleServer handles)
{
    /// <summary>Reserves resources for the file in <see cref="OpenFileBudget"/>, or throws.</summary>
    public delegate IDisposable? TakeShare(ChainGrant grant);

    public IPeers Peers => files.Dependencies.Peers;

    public ReplicaSender Sender { get; } = new(files, handles);

    /// <returns>The result of <paramref name="read"/>, or the default if this node can't serve the file.</returns>
    public async Task<T?> ReadAsync<T>(
        string capability,
        TakeShare takeShare,
        Func<FileReader, Task<T>> read,
        CancellationToken cancel
    )
    {
        if (files.Admit(capability, CapabilityOperation.Read, null).Value is not { } admission)
            return default;

        using var share = takeShare(admission.Grant);
        admission = admission.WithAccounting(hearsCalls: false);
        try
        {
            await using var file = (await files.OpenReadAsync(admission, alone: false, cancel)).Value;
            return file is null ? default : await read(file);
        }
        finally
        {
            handles.EndRead(admission);
        }
    }
}
