using System.Runtime.CompilerServices;

namespace Eos.Traffic;

/// <summary>The counters of <c>io stat</c>. Append only: nodes send and store the values in this order.</summary>
internal enum IoCounter
{
    BytesRead,
    BytesWritten,
    ReadCalls,
    VectorCalls,
    WriteCalls,
    SeekedForward,
    SeekedBack,
    SeekedFarForward,
    SeekedFarBack,
    BytesDeleted,

    /// <summary>The read time, in milliseconds.</summary>
    ReadTime,
    WriteTime,
    FilesDeleted,
}

/// <summary>A value for each <see cref="IoCounter"/>.</summary>
[InlineArray(Count)]
internal struct IoCounts
{
    public const int Count = (int)IoCounter.FilesDeleted + 1;

    /// <summary>The counter names that EOS uses.</summary>
    public static readonly string[] Names =
    [
        "bytes_read",
        "bytes_written",
        "read_calls",
        "readv_calls",
        "write_calls",
        "bytes_fwd_seek",
        "bytes_bwd_wseek",
        "bytes_xl_fwd_seek",
        "bytes_xl_bwd_wseek",
        "bytes_deleted",
        "disk_time_read",
        "disk_time_write",
        "files_deleted",
    ];

    private long _first;

    public readonly long Of(IoCounter counter) => this[(int)counter];

    public void Add(IoCounter counter, long value) => this[(int)counter] += value;

    /// <param name="times">The multiplier; -1 subtracts.</param>
    public void Add(in IoCounts other, int times = 1)
    {
        for (var i = 0; i < Count; i++)
            this[i] += other[i] * times;
    }
}

/// <summary>The count and size statistics of I/O calls.</summary>
internal record struct CallSizes(long Count, long Sum, long Min, long Max, double Squares)
{
    public readonly double Sigma =>
        Count == 0 ? 0 : Math.Sqrt(Math.Max(0, (Squares / Count) - Math.Pow((double)Sum / Count, 2)));

    public void Add(long size) =>
        this = new(
            Count + 1,
            Sum + size,
            Count == 0 ? size : Math.Min(Min, size),
            Math.Max(Max, size),
            Squares + ((double)size * size)
        );
}
