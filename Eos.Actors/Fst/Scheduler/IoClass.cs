namespace Eos.Fst;

/// <summary>The kinds of work that share a disk's time. New values may only be appended.</summary>
internal enum IoClass
{
    Client,

    /// <summary>The repair of a file that one more failure would destroy.</summary>
    UrgentRepair,

    /// <summary>Other repairs, and drains.</summary>
    Repair,

    /// <summary>Scans, balancing, conversions, sweeps and pack compaction.</summary>
    Background,
}
