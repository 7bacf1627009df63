using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Rewrites a file in another layout under the same id. This server reads the file as for a client, and writes it as
/// the head of the new locations. The data must match the file's current checksum, even if the checksum type changes.
/// </summary>
internal sealed class FileConverter(IFilesystemGate gate, IPeers peers, TransferSettings settings)
{
    /// <param name="job">Holds a read capability. The file need not be on this filesystem.</param>
    /// <param name="to">A write capability with this filesystem as the head.</param>
    /// <exception cref="EosException">The conversion failed and nothing changed.</exception>
    public async Task ConvertAsync(RestoreJob job, ChainGrant to)
    {
        var from = job.Grant;
        var elsewhere = new EosException(Errno.NoDevice, "the file is on other filesystems");
        await using var source = await FileReader.OpenBytesAsync(
            peers,
            settings,
            new Admission(from, gate),
            alone: false,
            from.Position < 0 ? elsewhere : null,
            CancellationToken.None
        );
        await using var target = await FileWriter.OpenAsync(
            new DataServerParts(_ => null, NoKeys, peers, SystemClock.Instance, _ => { }),
            settings,
            new Admission(to, gate),
            UploadChecks.Read(
                to.Capability,
                _ => "",
                from.Capability.Content.Checksum is { Hex.Length: > 0 } sum ? [sum] : [],
                null
            ),
            null,
            CancellationToken.None
        );
        await CopyAsync(source, target, job.Cancel);
        if (job.Gather is { } gather)
            await gather();
        var stored = await target.CloseAsync(CancellationToken.None);
        ThrowIfRefused(stored.Refusal);
    }

    private static async Task CopyAsync(IFileBytes source, FileWriter target, CancellationToken cancel)
    {
        source.Expect(new ByteSpan(0, source.Length));
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(source.Length, Copier.StepBytes));
        try
        {
            for (var at = 0L; at < source.Length; )
            {
                var step = buffer.AsMemory(0, (int)Math.Min(buffer.Length, source.Length - at));
                await source.FillAsync(new ReadTarget(at, step), CancellationToken.None);
                ThrowIfRefused(await target.WriteAsync(at, new ReadOnlySequence<byte>(step), CancellationToken.None));
                at += step.Length;
                cancel.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static void ThrowIfRefused(TransferRefusal? refusal)
    {
        if (refusal is not null)
            throw refusal.ToException();
    }

    private static CapabilityKeys NoKeys() =>
        throw new InvalidOperationException("capability keys are not available during a conversion");
}
