using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>What programs have changed of a file since its last commit. The bytes lie in a spool file.</summary>
internal sealed class Changes(Spool spool, EosClient writer) : IDisposable
{
    /// <summary>The length that the last truncate has set; null: there was none.</summary>
    private long? _length;

    public Extents Written { get; } = new();

    /// <summary>Who has made the last of them.</summary>
    public EosClient Writer { get; set; } = writer;

    /// <summary>The shortest that a truncate has made the file; null: there was none.</summary>
    public long? Kept { get; private set; }

    /// <summary>All are appends, in one range. They go behind whatever the file has at the commit.</summary>
    public bool AreAppends { get; private set; } = true;

    /// <summary>Where appends were sent without an answer that they did not count; null: nowhere.</summary>
    public long? DoubtedAt { get; set; }

    public Instant Modified { get; set; } = SystemClock.Instance.Now;

    /// <summary>When they began, or a commit of them has last failed.</summary>
    public Instant WaitingSince { get; set; } = SystemClock.Instance.Now;

    /// <summary>The length of the file with them.</summary>
    public long LengthOver(ulong stored) => Math.Max(_length ?? (long)stored, Written.End);

    public FuseAttributes Over(FuseAttributes stored) =>
        stored with
        {
            Size = (ulong)LengthOver(stored.Size),
            Times = stored.Times.ModifiedAt(Modified),
        };

    public void Write(long offset, ReadOnlySpan<byte> bytes, bool isAppend)
    {
        spool.Write(offset, bytes);
        Written.Add(offset, offset + bytes.Length);
        AreAppends &= isAppend;
        Modified = SystemClock.Instance.Now;
    }

    public void Truncate(long length)
    {
        Written.Cut(length);
        Kept = Math.Min(length, Kept ?? length);
        _length = length;
        AreAppends = false;
        Modified = SystemClock.Instance.Now;
    }

    /// <summary>Puts what was written over the bytes that the file has at this offset.</summary>
    public void Overlay(long offset, Span<byte> bytes)
    {
        foreach (var (start, end) in Written.Within(offset, offset + bytes.Length))
            spool.Read(start, bytes[(int)(start - offset)..(int)(end - offset)]);
    }

    public void Dispose() => spool.Dispose();
}
