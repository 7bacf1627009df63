using System.ComponentModel;
using System.Text;
using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Where a persistence id belongs when there is more than one group: one of 4 096 slots, by the CRC-32C of its name.
/// The same for ever.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Slots
{
    public const int Count = 4_096;

    public static ushort ComputeSlot(string persistenceId) => ComputeSlot(Encoding.UTF8.GetBytes(persistenceId));

    public static ushort ComputeSlot(ReadOnlySpan<byte> persistenceId) =>
        (ushort)(Castagnoli.Compute(persistenceId) % Count);
}
