using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Stores an update in the log of a fill, whose target does not have the data that the update changes.
/// </summary>
/// <remarks>The outcome does not matter to the log: a replay follows only the updates that were committed.</remarks>
internal sealed class LoggedChanges(Admission to, FillLogWriter log, Instant modified) : IFileChanges
{
    public long Length { get; private set; }

    /// <summary>Returns null unless this location is the target of a fill that is still incomplete.</summary>
    public static async Task<IFileChanges?> TryOpenAsync(Admission to, Instant modified, CancellationToken cancel)
    {
        var capability = to.Grant.Capability;
        if (capability.Fill is not { } fill || fill.Target != to.Gate.Id)
            return null;

        var (fills, key) = (to.Gate.Disk.Fills, new FillKey(capability.File, fill.Id));
        var log = await fills.RunLockedAsync(key, () => to.Lane.RunAsync(Begin, cancel).AsTask(), cancel);
        return log is null ? null : new LoggedChanges(to, log, modified);

        FillLogWriter? Begin() => fills.IsComplete(key) ? null : fills.BeginUpdate(key, LoggedUpdate.Of(capability));
    }

    public ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        throw new EosException(Errno.NotSupported, "a copy that is being filled cannot be read");

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long at, CancellationToken cancel) =>
        to.Lane.RunAsync(() => log.Write(bytes.Span, at), CancellationToken.None);

    /// <remarks>The head ends every update with its length.</remarks>
    public ValueTask SetLengthAsync(long length, CancellationToken cancel) =>
        to.Lane.RunAsync(() => log.SetLength(Length = length), CancellationToken.None);

    public async Task<ReplicaRecord> CompleteAsync(uint appends, CancellationToken cancel)
    {
        await to.Lane.RunAsync(() => log.Complete(to.Grant.Capability.Appends), CancellationToken.None);
        return StoredBytesRules.RecordOf(to.Grant.Capability, modified) with
        {
            Size = (ulong)Length,
            Checksum = Checksum.None,
        };
    }

    public ValueTask DisposeAsync() => to.Lane.CloseAsync(log);
}
