using System.IO.Pipelines;

namespace Eos.Host.Http;

/// <summary>Wraps a body reader and adds each byte to the checksums exactly once.</summary>
internal sealed class SummingReader(PipeReader source, ChecksumSet sums) : PipeReader
{
    private ReadResult _last;

    /// <summary>The number of bytes checksummed but not consumed, which the next read returns again.</summary>
    private long _repeated;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        Sum(await source.ReadAsync(cancellationToken));

    public override bool TryRead(out ReadResult result)
    {
        if (!source.TryRead(out result))
            return false;
        Sum(result);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _repeated = _last.Buffer.Slice(consumed).Length;
        source.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => source.CancelPendingRead();

    public override void Complete(Exception? exception = null) => source.Complete(exception);

    private ReadResult Sum(ReadResult read)
    {
        foreach (var piece in read.Buffer.Slice(_repeated))
            sums.Append(piece.Span);
        return _last = read;
    }
}
