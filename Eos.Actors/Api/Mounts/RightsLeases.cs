namespace Eos.Api;

/// <summary>
/// The ids of the leases on rights. A mount that knows for whom it acts holds these instead of
/// <see cref="LeaseProtocol.Configuration"/>, so that changes for other users leave its cache alone.
/// </summary>
internal static class RightsLeases
{
    /// <summary>The lease that is recalled when anybody's rights may have changed. No directory has this bit.</summary>
    public const ulong Everybody = 1UL << 63;

    public static ulong OfUser(uint uid) => Everybody | (1UL << 32) | uid;

    /// <summary>Returns the lease of the callers with this primary group.</summary>
    public static ulong OfGroup(uint gid) => Everybody | (2UL << 32) | gid;

    public static bool Contains(ulong id) => id >> 34 == Everybody >> 34;
}
