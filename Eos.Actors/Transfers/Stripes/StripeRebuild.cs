using System.IO.Pipelines;
using System.Text;
using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Rebuilds all missing stripes of a file in one pass over K other stripes. A filesystem that holds a stripe computes
/// and sends the missing ones, and each target attaches its own to the file.
/// </summary>
/// <remarks>
/// Each stripe is followed by its checksum, without which the target discards it. The sender writes these trailers
/// after verifying the file's checksum, to one target at a time, because each attach depends on the previous one.
/// </remarks>
internal static class StripeRebuild
{
    /// <summary>The max trailer length, which exceeds that of any checksum in hexadecimal.</summary>
    private const int MaxTrailerLength = 256;

    /// <summary>A long timeout, since the last target is idle while the others sync and attach their stripes.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    public static async Task SendAsync(IFilesystemGate gate, IPeers peers, TransferSettings settings, RestoreJob job)
    {
        var content = job.Grant.Capability.Content;
        var grants = job.Order!.Target.Split('\n').Select(ParseTarget).ToList();
        var sources = job.Grant.Others.Prepend(job.Grant);
        using var set = new StripeSet(peers, gate, sources, content.Layout, peers.Patience, (_, _) => { });
        var targets = new List<(int Index, ReplicaLink Link, ChecksumStream Sum)>();
        try
        {
            await foreach (var stripes in StripeMaker.ComputeAsync(job, set, grants.Select(IndexOf)))
            {
                // The links are opened after the first read, which provides the modification time.
                foreach (var grant in grants.Skip(targets.Count))
                {
                    var link = await ReplicaLink.OpenAsync(peers, grant, null, set.Modified, settings);
                    targets.Add((IndexOf(grant), link, ChecksumStream.Create(StripeMark.Checksum)));
                }

                foreach (var (index, link, sum) in targets)
                {
                    link.Write(stripes[index]);
                    sum.Append(stripes[index].Span);
                }
                foreach (var (_, link, _) in targets)
                    await link.FlushAsync(job.Cancel);
            }

            foreach (var (_, link, sum) in targets)
            {
                job.Cancel.ThrowIfCancellationRequested();
                link.Write(Encoding.ASCII.GetBytes(sum.FinishValue().Hex));
                await link.FinishAsync();
            }
        }
        finally
        {
            foreach (var (_, link, sum) in targets)
            {
                sum.Dispose();
                await link.DisposeAsync();
            }
        }
    }

    /// <summary>Receives a stripe and waits until it is on stable storage and attached to the file.</summary>
    /// <exception cref="EosException">EEXIST if a local stripe exists, which only a copy order may replace.</exception>
    public static Task ReceiveAsync(Admission to, PipeReader body, Instant modified, CancellationToken cancel)
    {
        var (gate, content) = (to.Gate, to.Grant.Capability.Content);
        var stripe = to.Grant.Capability.Rebuilt
            ?? throw new EosException(Errno.Invalid, "the capability does not specify a stripe to rebuild");

        // In a restore, the capability lists only locations that already hold the file.
        var capability = to.Grant.Capability with { Places = [] };
        var job = new RestoreJob(RestoreTask.Attach, new(capability, "", -1), stripe.Replaces) { Cancel = cancel };
        return ReplicaRepairer.AttachAsync(gate, job, async () =>
        {
            var lane = gate.Meter.Scheduler.For(capability);
            var hasStripe = await lane.RunAsync(
                () => gate.Disk.FindRecord(job.File) is not null || gate.Disk.IsUnsettled(job.File, capability.Open),
                cancel
            );
            if (hasStripe)
                throw new EosException(Errno.Exists, $"the filesystem already has a stripe of file {job.File}");

            var record = await StoreAsync(gate, job, body, modified);
            return record with { Size = content.Size ?? 0, Checksum = content.Checksum, Stripe = null };
        });
    }

    private static Task<ReplicaRecord> StoreAsync(
        IFilesystemGate gate,
        RestoreJob job,
        PipeReader body,
        Instant modified
    )
    {
        var capability = job.Grant.Capability;
        var length = StripeGeometry.Of(capability.Content.Layout, capability.Content.Size ?? 0).StripeLength;
        var trailer = "";
        return Copier.StoreAsync(gate, job, ((ulong)length, StripeMark.Checksum), PartsAsync(), (size, sum) =>
            size == (ulong)length && sum.Hex == trailer
                ? StripeMaker.RecordOf(capability, capability.Rebuilt!.Index, size, sum, modified)
                : throw new EosException(
                    Errno.InputOutput,
                    "the received stripe is incomplete or does not match its checksum"
                )
        );

        async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> PartsAsync()
        {
            using var source = new IdleTimeoutReader(body, IdleTimeout, job.Cancel);
            for (var (left, isOver) = (length, false); !isOver && trailer.Length < MaxTrailerLength; )
            {
                var read = await source.ReadAsync();
                try
                {
                    var part = read.Buffer.Slice(0, Math.Min(left, read.Buffer.Length));
                    foreach (var piece in part)
                        yield return (piece, BlockHoles.None);
                    left -= part.Length;
                    trailer += Encoding.ASCII.GetString(read.Buffer.Slice(part.End));
                    isOver = read.IsCompleted || read.IsCanceled;
                }
                finally
                {
                    source.AdvanceTo(read.Buffer.End);
                }
            }
        }
    }

    private static int IndexOf(ChainGrant target) => target.Capability.Rebuilt!.Index;

    private static ChainGrant ParseTarget(string text) =>
        SignedCapability.Peek(text) is { Rebuilt: not null, Places.Length: 1 } capability
            ? new ChainGrant(capability, text, 0)
            : throw new EosException(Errno.Invalid, "the rebuild order has no valid target");
}
