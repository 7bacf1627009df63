using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>Names the data that a draft has collected, and the filesystems that have all of it.</summary>
/// <param name="Id">The id of its <see cref="DraftCopies"/>.</param>
/// <param name="Start">The offset from which the data has the final contents of the file.</param>
[Wire("draft-source")]
internal sealed partial record DraftSource(
    [Field(1)] OpId Id,
    [Field(2, Signed = false)] long Start,
    [Field(3)] ImmutableArray<FsId> Holders
)
{
    public bool Equals(DraftSource? other) =>
        other is not null && Id == other.Id && Start == other.Start && Holders.SequenceEqual(other.Holders);

    public override int GetHashCode() => Id.GetHashCode();
}
