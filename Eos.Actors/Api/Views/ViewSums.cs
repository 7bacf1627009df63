using Eos.Kernel;

namespace Eos.Api;

/// <summary>Totals over filesystems. Sizes are in bytes, rates in MB/s, load 0 to 1, and fill levels in %.</summary>
[Wire("view-sums")]
public sealed partial record ViewSums([Field(1)] int Filesystems, [Field(2)] int Writable)
{
    [Field(3)]
    public double LoadAverage { get; init; }

    [Field(4)]
    public double LoadSigma { get; init; }

    [Field(5)]
    public double ReadRate { get; init; }

    [Field(6)]
    public double WriteRate { get; init; }

    [Field(7)]
    public ulong OpenForRead { get; init; }

    [Field(8)]
    public ulong OpenForWrite { get; init; }

    [Field(9)]
    public ulong Used { get; init; }

    [Field(10)]
    public ulong Free { get; init; }

    [Field(11)]
    public ulong Capacity { get; init; }

    /// <summary>The free bytes on the filesystems that are currently writable.</summary>
    [Field(12)]
    public ulong FreeRw { get; init; }

    [Field(13)]
    public ulong CapacityRw { get; init; }

    /// <summary>The number of replicas.</summary>
    [Field(14)]
    public ulong Files { get; init; }

    [Field(15)]
    public ulong Inodes { get; init; }

    [Field(16)]
    public ulong InodesFree { get; init; }

    /// <summary>The longest geotag prefix that the filesystems have in common.</summary>
    [Field(20)]
    public string Geotag { get; init; } = "";

    [Field(17)]
    public double FilledAverage { get; init; }

    [Field(18)]
    public double FilledSigma { get; init; }

    /// <summary>The largest deviation of a filesystem's fill level from the average.</summary>
    [Field(19)]
    public double FilledDeviation { get; init; }
}
