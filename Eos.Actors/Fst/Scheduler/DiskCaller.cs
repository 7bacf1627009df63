namespace Eos.Fst;

/// <summary>Identifies on whose behalf a disk call runs. The callers of one class take turns.</summary>
/// <param name="Uid">The user, or null for the node's own work.</param>
/// <param name="Host">The client's host if the user is anonymous; otherwise null.</param>
internal readonly record struct DiskCaller(IoClass Class, uint? Uid = null, string? Host = null)
{
    /// <summary>The weight of the I/O priority <c>be:4</c>, which a transfer has unless a policy sets one.</summary>
    public const uint DefaultWeight = 16;

    /// <summary>The caller's share of the turns in its class, or 0 for <see cref="DefaultWeight"/>.</summary>
    public uint Weight { get; init; }

    public static DiskCaller ForUser(uint uid, string? host = null) =>
        new(IoClass.Client, uid, uid == Gateway.GatewayProtocol.Claim.Nobody.Uid ? host : null);
}
