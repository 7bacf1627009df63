namespace Eos.Kernel;

/// <summary>The operation ids of a mount begin with its id, so every request tells from which mount it comes.</summary>
internal static class MountIds
{
    /// <returns>A random number for an operation of any other client.</returns>
    public static ulong Of(OpId op) => BitConverter.ToUInt64(op.Client.ToByteArray());

    public static Guid Mark(Guid client, ulong mount) =>
        new([.. BitConverter.GetBytes(mount), .. client.ToByteArray().AsSpan(sizeof(ulong))]);
}
