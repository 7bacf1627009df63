using System.ComponentModel;
using System.Text;
using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Maps a persistence id to one of 4,096 slots by its CRC-32C, so that ids can be partitioned across Raft groups. The
/// mapping must never change.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Slots
{
    public const int Count = 4_096;

    public static ushort ComputeSlot(string persistenceId) => ComputeSlot(Encoding.UTF8.GetBytes(persistenceId));

    public static ushort ComputeSlot(ReadOnlySpan<byte> persistenceId) =>
        (ushort)(Castagnoli.Compute(persistenceId) % Count);
}
