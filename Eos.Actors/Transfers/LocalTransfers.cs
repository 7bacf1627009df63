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

    /// <summary>Validates a write capability. Fails without side effects if this node is not the head.</summary>
    public TransferOutcome<Admission> AdmitWrite(string capability) =>
        files.Admit(capability, CapabilityOperation.Write, null);

    /// <returns>The closed handle, or the error.</returns>
    public async Task<TransferOutcome<FileHandle>> WriteAsync(
        Admission to,
        TakeShare takeShare,
        Func<FileHandle, Task<TransferRefusal?>> write,
        CancellationToken cancel
    )
    {
        using var share = takeShare(to.Grant);
        var open = new HandleRequest(to.Grant.Text)
        {
            Checks = grant => UploadChecks.Read(grant.Capability, _ => "", [], null),
        };
        var (file, refusal) = await handles.OpenAsync(open, cancel);
        if (file is null)
            return new(null, refusal);

        try
        {
            refusal = await write(file) ?? await file.CloseAsync(cancel);
            return new(refusal is null ? file : null, refusal);
        }
        finally
        {
            await file.AbandonAsync();
        }
    }
}
