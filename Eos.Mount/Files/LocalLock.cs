using Eos.Api;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>A file lock that a local process holds.</summary>
/// <param name="Owner">The kernel's lock owner id, which identifies a process or an open file.</param>
/// <param name="Handle">The file handle through which the lock was taken.</param>
[Wire("mount-lock")]
internal sealed partial record LocalLock(
    [Field(1)] RangeLock Range,
    [Field(2)] ulong Owner,
    [Field(3)] ulong Handle,
    [Field(4)] uint Pid
)
{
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
