using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Reads an open file as its writer sees it: the draft overlaid on the stored contents.</summary>
internal sealed class DraftReader(HandleDependencies dependencies, IFilesystemGate gate, Draft draft, DiskLane lane)
    : IAsyncDisposable
{
    private IFileBytes? _stored;

    /// <summary>Reads at the offset. Returns 0 only at the end of the file.</summary>
    public async Task<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var next = draft.FindFrom(at);
        var end = next is { } extent ? (extent.Start == at ? extent.End : extent.Start) : draft.Length;
        into = into[..(int)Math.Clamp(end - at, 0, into.Length)];
        if (next?.Start == at)
            return await lane.RunAsync(() => ReadWritten(next.Value, into), cancel);
        var kept = Math.Min(draft.Basis.Length, draft.MinLength ?? long.MaxValue) - at;
        if (kept > 0 && await ReadStoredAsync(into[..(int)Math.Min(kept, into.Length)], at, cancel) is > 0 and var read)
            return read;
        into.Span.Clear();
        return into.Length;
    }

    /// <summary>Closes the stored contents. The next read opens the newest generation.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stored is { } stored)
            await stored.DisposeAsync();
        _stored = null;
    }

    private int ReadWritten(DraftExtent extent, Memory<byte> into)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(DraftLog.MaxBodySize);
        try
        {
            draft.Read(extent, buffer)[..into.Length].CopyTo(into);
            return into.Length;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task<int> ReadStoredAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        try
        {
            return await ReadNewestAsync(into, at, cancel);
        }
        catch (Exception failure) when (TransferRefusal.FromFailure(failure) is not null)
        {
            await DisposeAsync(); // Another writer may have committed.
            return await ReadNewestAsync(into, at, cancel);
        }
    }

    private async Task<int> ReadNewestAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        _stored ??= await OpenAsync(cancel);
        var max = (int)Math.Clamp(_stored.Length - at, 0, into.Length);
        return max == 0 ? 0 : await _stored.ReadAsync(into[..max], at, cancel);
    }

    private async Task<IFileBytes> OpenAsync(CancellationToken cancel)
    {
        var answer = await dependencies.Reopen(
            new DraftReopenRequest(draft.Capability, draft.Basis.File, null, null),
            cancel
        );
        var grant = DraftReopenRequest.GrantOf(answer);
        grant = grant with { Position = grant.Capability.Locations.IndexOf(gate.Id) };
        var elsewhere =
            grant.Position < 0 ? new EosException(Errno.NoDevice, "the file is on other filesystems") : null;
        var admission = new Admission(grant, gate);
        return await FileReader.OpenBytesAsync(
            dependencies.Server.Peers,
            dependencies.Settings,
            admission,
            false,
            elsewhere,
            cancel
        );
    }
}
