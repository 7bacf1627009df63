using Eos.Api;
using Eos.Wire;

namespace Eos.Mount;

/// <summary>A file lock that a local process holds.</summary>
/// <param name="Owner">The kernel's lock owner id, which identifies a process or an open file.</param>
/// <param name="Handle">The file handle through which the lock was taken.</param>
internal sealed record LocalLock(RangeLock Range, ulong Owner, ulong Handle, uint Pid)
{
    public static readonly Shape<LocalLock> Codec = new(
        "mount-lock",
        (v, w) =>
        {
            w.Part(1, RangeLock.Codec, v.Range);
            w.UInt(2, v.Owner);
            w.UInt(3, v.Handle);
            w.UInt(4, v.Pid);
        },
        r => new LocalLock(r.Part(1, RangeLock.Codec), r.UInt(2), r.UInt(3), r.UInt32(4))
    );

    /// <summary>Returns the parts of this lock that remain when an owner unlocks a range.</summary>
    public IEnumerable<LocalLock> Without(LocalLock cut)
    {
        if (Owner != cut.Owner || !Range.Overlaps(cut.Range))
            return [this];

        var parts = new List<RangeLock>();
        if (Range.First < cut.Range.First)
            parts.Add(Range with { Last = cut.Range.First - 1 });
        if (Range.Last > cut.Range.Last)
            parts.Add(Range with { First = cut.Range.Last + 1 });
        return parts.Select(part => this with { Range = part });
    }
}
