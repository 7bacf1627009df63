using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public sealed class DraftSealTests
{
    private const int Half = 2 << 20;

    [Theory]
    [InlineData(Half / 2, false)]
    [InlineData(Half, false)]
    [InlineData(2 * Half, true)]
    public void Sealing_leaves_space_for_the_commit(int free, bool isSealed)
    {
        var replica = new UpdatedReplica(1, 1);
        var store = new FolderDraftStore(replica.Disk) { IsAttached = true };
        using var draft = Draft.Create(store, "draft", "capability", default, Instant.Epoch);
        draft.Write(new byte[Half], Half, Instant.Epoch);
        draft.Write(new byte[Half], 0, Instant.Epoch);
        replica.Device.LimitFreeSpace(free);

        Assert.Equal(isSealed, draft.Seal() is not null);

        Assert.Equal(isSealed ? free - Half : free, replica.Device.Free);
    }
}
