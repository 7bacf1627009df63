namespace Eos.Api;

/// <summary>Totals over filesystems. Sizes are in bytes, rates in MB/s, load 0 to 1, and fill levels in %.</summary>
public sealed record ViewSums(int Filesystems, int Writable)
{
    public double LoadAverage { get; init; }
    public double LoadSigma { get; init; }
    public double ReadRate { get; init; }
    public double WriteRate { get; init; }
    public ulong OpenForRead { get; init; }
    public ulong OpenForWrite { get; init; }
    public ulong Used { get; init; }
    public ulong Free { get; init; }
    public ulong Capacity { get; init; }

    /// <summary>The free bytes on the filesystems that are currently writable.</summary>
    public ulong FreeRw { get; init; }
    public ulong CapacityRw { get; init; }

    /// <summary>The number of replicas.</summary>
    public ulong Files { get; init; }
    public ulong Inodes { get; init; }
    public ulong InodesFree { get; init; }

    /// <summary>The longest geotag prefix that the filesystems have in common.</summary>
    public string Geotag { get; init; } = "";

    public double FilledAverage { get; init; }
    public double FilledSigma { get; init; }

    /// <summary>The largest deviation of a filesystem's fill level from the average.</summary>
    public double FilledDeviation { get; init; }
}
