namespace Eos.Api;

/// <summary>The space that a tree's preserved files take, in bytes.</summary>
/// <param name="Bytes">The sum of the file sizes.</param>
/// <param name="Physical">The same with replicas and parity.</param>
/// <param name="Capacity">The size of the instance's disks.</param>
internal readonly record struct HeldSpace(ulong Bytes, ulong Physical, ulong Capacity)
{
    /// <summary>Checks for a share of the disks. Until a disk has reported, any data reaches it.</summary>
    public bool Reaches(uint percent) => Physical > 0 && (UInt128)Physical * 100 >= (UInt128)Capacity * percent;
}
