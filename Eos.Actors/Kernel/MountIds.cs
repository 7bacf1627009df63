namespace Eos.Kernel;

/// <summary>Embeds a mount's id in its operation ids, so that every request identifies its mount.</summary>
internal static class MountIds
{
    /// <returns>The mount id, or a random number if the client is not a mount.</returns>
    public static ulong Of(OpId op) => BitConverter.ToUInt64(op.Client.ToByteArray());

    public static Guid Mark(Guid client, ulong mount) =>
        new([.. BitConverter.GetBytes(mount), .. client.ToByteArray().AsSpan(sizeof(ulong))]);
}
