using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Overwrites shared blocks on real XFS and Btrfs images that are nearly full.</summary>
public sealed class FullSharingDiskTests
{
    [FullDiskFact(NeedsXfs = true)]
    public void On_XFS_an_overwrite_of_a_clone_is_rejected_or_has_its_space() => CheckOverwrites(TinyMount.Xfs);

    [FullDiskFact(NeedsBtrfs = true)]
    public void On_Btrfs_an_overwrite_of_a_clone_is_rejected_or_has_its_space() => CheckOverwrites(TinyMount.Btrfs);

    [FullDiskFact(NeedsBtrfs = true)]
    public void On_Btrfs_an_overwrite_needs_space_even_without_a_clone()
    {
        Run(TinyMount.Btrfs, hasRival: false, replica => replica.CheckRejectedOverwrite());
        Run(TinyMount.Btrfs, hasRival: false, replica => replica.CheckAcceptedOverwrite());
    }

    [FullDiskFact(NeedsBtrfs = true)]
    public void On_Btrfs_drafts_see_reserved_and_released_space_at_once() =>
        Run(TinyMount.Btrfs, hasRival: false, replica =>
        {
            var store = new FolderDraftStore(replica.Disk) { IsAttached = true };
            using var first = Draft.Create(store, "first", "capability", default, Instant.Epoch);
            using var second = Draft.Create(store, "second", "capability", default, Instant.Epoch);
            replica.LeaveAboveHeadroom(SharedReplica.Size * 3 / 2);

            Assert.True(first.Space.TryReserve(SharedReplica.Size));
            Assert.False(second.Space.TryReserve(SharedReplica.Size));
            first.Space.Release();
            Assert.True(second.Space.TryReserve(SharedReplica.Size));
        });

    private static void CheckOverwrites(Func<TinyMount> mount)
    {
        foreach (var hasRival in (bool[])[false, true])
        {
            Run(mount, hasRival, replica =>
            {
                replica.Clone();
                replica.CheckRejectedOverwrite();
            });
            Run(mount, hasRival, replica =>
            {
                replica.Clone();
                replica.CheckAcceptedOverwrite();
            });
        }
    }

    private static void Run(Func<TinyMount> mount, bool hasRival, Action<SharedReplica> check)
    {
        using var disk = mount();
        IVolume volume = LocalVolume.Instance;
        var fillers = 0;
        check(new SharedReplica(volume, disk.Path, LeaveFree) { HasRival = hasRival });

        void LeaveFree(long bytes)
        {
            var path = Path.Combine(disk.Path, $"filler{++fillers}");
            using var filler = volume.Open(path, FileMode.CreateNew, FileAccess.Write);
            volume.TryRefreshFreeSpace(disk.Path);
            Assert.True(filler.Reserve(0, (long)volume.GetFreeSpace(disk.Path).Free - bytes));
        }
    }
}
