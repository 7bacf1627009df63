using Eos.Api;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class FolderWatchTests : SyncDeviceFixture
{
    private static readonly LaptopPath Home = At("/home"),
        NewFile = At("/home/z/new");

    [Fact]
    public async Task A_hold_lasts_for_as_long_as_the_client_lists_its_folder()
    {
        await Device.Watches.HoldAsync(At("/home/a/ü"));
        var tag = await Device.Watches.FindTagAsync(Home, isInRoot: false);

        for (var sync = 0; sync < 20; sync++)
            await SyncAsync(listsHome: true);

        Assert.NotNull(tag);
        Assert.Equal(tag, await Device.Watches.FindTagAsync(Home, isInRoot: false));
        Assert.False(await Device.Watches.HoldsUploadAsync(NewFile, isNew: false));
        Assert.False(await Device.Watches.HoldsUploadAsync(At("/teams/lab/new"), isNew: true));
        Assert.True(await Device.Watches.HoldsUploadAsync(NewFile, isNew: true));
        Assert.NotEqual(tag, await Device.Watches.FindTagAsync(Home, isInRoot: false));
    }

    [Fact]
    public async Task A_hold_outlasts_three_syncs_that_are_cut_before_its_folder()
    {
        await Device.Watches.HoldAsync(Home);

        foreach (var listsHome in new[] { false, false, true, false, false, false })
            await SyncAsync(listsHome);
        Assert.NotNull(await Device.Watches.FindTagAsync(Home, isInRoot: false));

        await SyncAsync(listsHome: false);
        Assert.Null(await Device.Watches.FindTagAsync(Home, isInRoot: false));
    }

    [Fact]
    public async Task An_upload_after_a_skip_ends_the_hold()
    {
        await Device.Watches.HoldAsync(Home);
        await SyncAsync(listsHome: true);
        await SyncAsync(listsHome: false);

        Assert.False(await Device.Watches.HoldsUploadAsync(NewFile, isNew: true));
        Assert.Null(await Device.Watches.FindTagAsync(Home, isInRoot: false));
    }

    [Fact]
    public async Task A_folder_that_is_synced_on_its_own_is_held_until_its_syncs_are_quiet()
    {
        Password = await AddPasswordAsync(uid: 2);
        var (root, file) = (At("/home/a"), At("/home/a/new"));
        await ListAsync("/home/a");
        await Device.Watches.HoldAsync(At("/home/a/ü"));

        await Device.Watches.BeginListingAsync(root, isRoot: true, exists: true);
        Assert.NotNull(await Device.Watches.FindTagAsync(At("/home/a/ü"), isInRoot: true));
        Assert.False(await Device.Watches.HoldsUploadAsync(NewFile, isNew: true));
        Assert.True(await Device.Watches.HoldsUploadAsync(file, isNew: true));

        for (var sync = 0; sync < 4; sync++)
            await Device.Watches.BeginListingAsync(root, isRoot: true, exists: true);
        Assert.False(await Device.Watches.HoldsUploadAsync(file, isNew: true));
    }

    [Fact]
    public async Task After_a_restore_a_folder_with_a_failed_upload_is_listed_once_for_each_fingerprint()
    {
        var device = await SyncAsync(listsHome: true, isRestored: true);
        Assert.True(await device.Watches.RecoverAsync(At("/home/a")));
        HashSet<string> salts = [device.State.Progress!.Salt];

        for (var sync = 0; sync < 200; sync++)
        {
            Now += TimeSpan.FromSeconds(30);
            var error = await Record.ExceptionAsync(async () =>
                device = await SyncAsync(listsHome: true, isRestored: true)
            );
            Assert.True(
                error is EosException { Why: Errno.Busy } || (error is null && salts.Add(device.State.Progress!.Salt))
            );
        }

        Assert.InRange(salts.Count, 5, 20); // The pauses grow.
        for (var sync = 0; sync < 4; sync++)
            await SyncAsync(listsHome: false, isRestored: true);
        await SyncAsync(listsHome: true, isRestored: true);
    }

    [Fact]
    public async Task A_new_fingerprint_admits_no_listing_in_a_later_sync()
    {
        var device = await SyncAsync(listsHome: true, isRestored: true);
        await device.Watches.RecoverAsync(At("/home/a"));
        await Assert.ThrowsAsync<EosException>(() => SyncAsync(listsHome: true, isRestored: true));
        await SyncAsync(listsHome: true, isRestored: true);

        // Another folder's recovery changes the fingerprint, and the client stores it without listing the home.
        await Device.State.BeginSyncAsync(TopFolderOf(isRestored: true), needsNewFingerprint: true);

        await Assert.ThrowsAsync<EosException>(() => SyncAsync(listsHome: true, isRestored: true));
    }

    [Theory]
    [InlineData("/teams", "/teams/lab")]
    [InlineData("/home", "/home")]
    public async Task A_refused_listing_does_not_count_as_a_skip(string refused, string held)
    {
        var device = await SyncAsync(listsHome: false, isRestored: true);
        await device.Watches.RecoverAllAsync();
        await device.Watches.HoldAsync(At(held));

        for (var sync = 0; sync < 5; sync++)
        {
            device = Device;
            await device.State.BeginSyncAsync(TopFolderOf(isRestored: true), needsNewFingerprint: false);
            await device.Watches.BeginListingAsync(At(""), isRoot: true, exists: true);
            await Assert.ThrowsAsync<EosException>(() =>
                device.Watches.BeginListingAsync(At(refused), isRoot: false, exists: true)
            );
        }

        Assert.True(await Device.Watches.HoldsUploadAsync(At($"{held}/new"), isNew: true));
    }

    [Theory]
    [InlineData("/teams", "/teams/lab")]
    [InlineData("/shared", "/shared/bob/plans")]
    public async Task A_failed_team_or_share_is_refused_without_ending_or_prolonging_the_recovery_of_the_others(
        string groupPath,
        string itemPath
    )
    {
        var (group, item) = (At(groupPath), At(itemPath));
        var device = await SyncAsync(listsHome: false, isRestored: true);
        await device.Watches.RecoverAllAsync();
        var tag = await device.Watches.FindTagAsync(group, isInRoot: false);

        Assert.True(await device.Watches.RecoverAsync(item));
        await Assert.ThrowsAsync<EosException>(() =>
            device.Watches.BeginListingAsync(item, isRoot: false, exists: false)
        );

        Assert.NotNull(tag);
        Assert.Equal(tag, await Device.Watches.FindTagAsync(group, isInRoot: false));
    }

    [Fact]
    public async Task A_failed_upload_changes_nothing_in_an_instance_that_was_never_restored()
    {
        var device = await SyncAsync(listsHome: true);

        Assert.False(await device.Watches.RecoverAsync(At("/home/a")));
    }

    private static TopFolder TopFolderOf(bool isRestored) =>
        TopFolder.Of(new Report(default, [], ["epoch", "10", $"{isRestored}"]));

    private async Task<SyncDevice> SyncAsync(bool listsHome, bool isRestored = false)
    {
        var device = Device;
        await device.State.LoadAsync();
        var top = TopFolderOf(isRestored);
        if (isRestored && device.State.Progress?.Epoch != top.Epoch)
            await device.Watches.RecoverAllAsync();
        await device.State.BeginSyncAsync(top, await device.Watches.NeedsNewFingerprintAsync());
        await device.Watches.BeginListingAsync(At(""), isRoot: true, exists: true);
        if (listsHome)
            await device.Watches.BeginListingAsync(Home, isRoot: false, exists: true);
        return device;
    }
}
