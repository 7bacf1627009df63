namespace Eos.Mounts;

/// <summary>A node's mount counts for <c>ns stat</c>. The lease manager writes them; any thread reads.</summary>
internal sealed class MountCounts
{
    public int Mounts { get; set; }

    /// <summary>The number of mounts that renew at the rate of a mount in use.</summary>
    public int Active { get; set; }

    public int Leases { get; set; }
}
