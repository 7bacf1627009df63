namespace Eos.Api;

/// <summary>Sums over some filesystems. Bytes; rates in MB/s; load 0 to 1; filled and deviations in per cent.</summary>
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

    /// <summary>Of those that take new bytes now.</summary>
    public ulong FreeRw { get; init; }
    public ulong CapacityRw { get; init; }

    /// <summary>Replicas.</summary>
    public ulong Files { get; init; }
    public ulong Inodes { get; init; }
    public ulong InodesFree { get; init; }

    /// <summary>What their places have in common, from the large to the small.</summary>
    public string Geotag { get; init; } = "";

    public double FilledAverage { get; init; }
    public double FilledSigma { get; init; }

    /// <summary>The largest distance of one from the average.</summary>
    public double FilledDeviation { get; init; }
}
