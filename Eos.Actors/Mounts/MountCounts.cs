namespace Eos.Mounts;

/// <summary>What a node says of its mounts in `ns stat`. Its keeper writes it, and any thread reads it.</summary>
internal sealed class MountCounts
{
    public int Mounts { get; set; }

    /// <summary>Those that renew as often as a mount in use does.</summary>
    public int Active { get; set; }

    public int Leases { get; set; }
}
