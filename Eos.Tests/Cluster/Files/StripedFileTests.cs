using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests disk failures and layout conversion for a six-stripe file on seven filesystems.</summary>
public sealed class StripedFileTests : IAsyncLifetime
{
    private const string Path = "/eos/dev/e/f";
    private static readonly byte[] Bytes = HttpFiles.Bytes(11, 2_000_003);
    private static readonly LayoutId Raid6 = LayoutId.CreateCoded(LayoutType.Raid6, 6, 2, ChecksumType.Adler32, 4);
    private StripedInstance _eos = null!;

    private EosClient Client => _eos.Client;

    public async Task InitializeAsync()
    {
        _eos = await StripedInstance.StartAsync(7);
        await Client.MakeDirectoryAsync("/eos/dev/e");
        await Client.SetAttributesAsync(
            "/eos/dev/e",
            [new("sys.forced.layout", "raid6"), new("sys.forced.blocksize", "1M")]
        );
        var stored = await Client.PutAsync(Path, new MemoryStream(Bytes));
        await Eventually.True(
            () => _eos.FilesystemsWithCopy(stored.File).Length == 6,
            "all know that their stripes count"
        );
    }

    public Task DisposeAsync() => _eos.DisposeAsync().AsTask();

    [Fact]
    public async Task Reads_survive_two_failed_servers_and_fail_promptly_with_three()
    {
        var content = (await InfoAsync()).File.Content;
        Assert.Equal((Raid6, 6), (content.Layout, content.Locations.Distinct().Count()));
        Assert.All(await Client.CheckReplicasAsync(await InfoAsync()), state => Assert.Null(state.Problem));

        foreach (var fs in content.Locations.Take(2))
        {
            await _eos.StopAsync(fs);
            await AssertReadableAsync();
        }
        await _eos.StopAsync(content.Locations[2]);
        await Assert.ThrowsAsync<EosException>(() => Client.GetAsync(Path, new MemoryStream()));
    }

    [Fact]
    public async Task A_lost_stripe_and_a_damaged_stripe_are_rebuilt()
    {
        var info = await InfoAsync();
        var places = info.File.Content.Locations;
        File.Delete(_eos.DiskOf(places[1]).PathOf(info.File.Id));
        var damaged = _eos.DiskOf(places[4]).PathOf(info.File.Id);
        var right = await File.ReadAllBytesAsync(damaged);
        await File.WriteAllBytesAsync(damaged, [.. right[..^1], (byte)~right[^1]]);

        await Client.VerifyReplicasAsync(Path);
        await Eventually.True(() => File.ReadAllBytes(damaged).SequenceEqual(right), "the damaged stripe is mended");
        await AssertStoredAtAsync(info.File.Id, places);
    }

    [Fact]
    public async Task The_stripe_of_a_lost_filesystem_is_rebuilt_elsewhere_and_a_stripe_can_be_moved_back()
    {
        var info = await InfoAsync();
        var places = info.File.Content.Locations;
        var seventh = SpareBeside(places);
        await _eos.ConfigureAsync(places[2], "off");
        Assert.Equal(
            [new GatewayProtocol.ReplicaWork(GatewayProtocol.ReplicaDeed.Make, seventh, null)],
            (await Client.AdjustReplicasAsync(Path)).Select(work => work with { Source = null })
        );
        await AssertStoredAtAsync(info.File.Id, [.. places.Remove(places[2]), seventh]);

        await _eos.ConfigureAsync(places[2], "rw");
        await Eventually.True(
            () => !_eos.FilesystemsWithCopy(info.File.Id).Contains(places[2]),
            "the old stripe is deleted"
        );
        await Client.CopyReplicaAsync(Path, places[0], places[2], moves: true);
        await AssertStoredAtAsync(info.File.Id, [.. places.Remove(places[0]), seventh]);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task A_stripe_can_be_moved_to_a_filesystem_where_a_crash_left_an_unattached_one(
        int left,
        bool isDamaged
    )
    {
        var file = (await InfoAsync()).File;
        var places = file.Content.Locations;
        var spare = SpareBeside(places);
        LeaveUnattached(file.Id, file.Open, places[left], spare, isDamaged);
        var right = await File.ReadAllBytesAsync(_eos.DiskOf(places[0]).PathOf(file.Id));

        await Client.CopyReplicaAsync(Path, places[0], spare, moves: true);

        await AssertStoredAtAsync(file.Id, [.. places.Remove(places[0]), spare]);
        Assert.Equal(right, await File.ReadAllBytesAsync(_eos.DiskOf(spare).PathOf(file.Id)));
    }

    [Fact]
    public async Task A_stale_move_with_a_retried_commit_does_not_replace_the_stripe_on_its_target()
    {
        var seen = await InfoAsync();
        var (file, places) = (seen.File.Id, seen.File.Content.Locations);
        var spare = SpareBeside(places);
        await Client.CopyReplicaAsync(Path, places[0], spare, moves: true);
        await AssertStoredAtAsync(file, [.. places.Remove(places[0]), spare]);

        _eos.LoseAttachment();
        Assert.Equal(Errno.TryAgain, (await _eos.MoveAsync(seen, places[1], spare)).Why);

        await Eventually.True(() => !_eos.DiskOf(spare).IsUnsettled(file, seen.File.Open), "nothing waits there");
        await AssertStoredAtAsync(file, [.. places.Remove(places[0]), spare]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replica_can_be_moved_to_a_filesystem_where_a_crash_left_an_unattached_one(bool isDamaged)
    {
        await Client.RemoveAsync(Path);
        await Client.SetAttributesAsync("/eos/dev/e", [new("sys.forced.layout", "plain")]);
        await Client.PutAsync(Path, new MemoryStream(Bytes));
        var file = (await InfoAsync()).File;
        var place = file.Content.Locations.Single();
        var spare = SpareBeside([place]);
        LeaveUnattached(file.Id, file.Open, place, spare, isDamaged);

        await Client.CopyReplicaAsync(Path, place, spare, moves: true);

        await AssertStoredAtAsync(file.Id, [spare]);
    }

    [Fact]
    public async Task A_layout_conversion_preserves_the_file_metadata_and_deletes_the_old_copies()
    {
        var before = (await InfoAsync()).File;
        var two = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32);
        foreach (var layout in new[] { two, Raid6 })
        {
            await Eventually.Is(() => TryConvertAsync(layout), done => done, "earlier bytes are deleted");
            var after = await Eventually.Is(
                async () => (await InfoAsync()).File,
                file => file.Content.Layout == layout,
                "the new places have taken over"
            );
            Assert.Equal(before.Content.Checksum, after.Content.Checksum);
            Assert.Equal(
                (before.Id, before.Times, before.Owner, before.Mode),
                (after.Id, after.Times, after.Owner, after.Mode)
            );
            await AssertStoredAtAsync(after.Id, after.Content.Locations);
        }
    }

    [Fact]
    public async Task An_upload_with_too_few_filesystems_fails_with_ENOSPC_and_leaves_no_entry()
    {
        await _eos.ConfigureAsync(new FsId(1), "ro");
        await _eos.ConfigureAsync(new FsId(2), "ro");
        var full = await Assert.ThrowsAsync<EosException>(() =>
            Client.PutAsync("/eos/dev/e/g", new MemoryStream(Bytes))
        );
        Assert.Equal(Errno.NoSpace, full.Why);
        Assert.Equal(
            Errno.NoEntry,
            (await Assert.ThrowsAsync<EosException>(() => Client.StatAsync("/eos/dev/e/g"))).Why
        );
    }

    private static FsId SpareBeside(IEnumerable<FsId> places) =>
        Enumerable.Range(1, 7).Select(id => new FsId((uint)id)).Except(places).First();

    /// <summary>Simulates a server that crashed after writing a copy but before notifying the directory.</summary>
    private void LeaveUnattached(FileId file, OpenId open, FsId from, FsId to, bool isDamaged)
    {
        using var stored = _eos.DiskOf(from).Open(file, open);
        var bytes = File.ReadAllBytes(_eos.DiskOf(from).PathOf(file));
        using var upload = _eos.DiskOf(to).BeginAnew(file, open, 0, stored.Record.Checksum.Type);
        upload.Write(isDamaged ? bytes.AsSpan(1) : bytes, 0);
        upload.Complete(stored.Record);
    }

    private async Task<bool> TryConvertAsync(LayoutId layout)
    {
        try
        {
            await Client.ConvertAsync(Path, layout);
            return true;
        }
        catch (EosException notYet) when (notYet.Why is Errno.Busy or Errno.NoSpace)
        {
            return false;
        }
    }

    private async Task<GatewayProtocol.FileInformation> InfoAsync() =>
        Assert.IsType<GatewayProtocol.FileInformation>(await Client.InfoAsync(Path));

    private async Task AssertReadableAsync()
    {
        var got = new MemoryStream();
        await Client.GetAsync(Path, got);
        Assert.Equal(Bytes, got.ToArray());
    }

    /// <summary>
    /// Waits until the file is stored at exactly these locations, then checks that it is readable and that no stripe is
    /// missing.
    /// </summary>
    private async Task AssertStoredAtAsync(FileId file, IEnumerable<FsId> places)
    {
        var wanted = places.Order().ToList();
        await Eventually.Is(
            InfoAsync,
            info =>
                wanted.SequenceEqual(info.File.Content.Locations.Order())
                && wanted.SequenceEqual(_eos.FilesystemsWithCopy(file))
                && info.Unlinked.IsEmpty,
            "the file is where it should be"
        );
        await AssertReadableAsync();
        var now = (await InfoAsync()).File;
        if (now.Content.Layout.IsCoded)
            Assert.Equal(Enumerable.Range(0, 6), wanted.Select(fs => StripeOn(fs, file, now.Open)).Order());
    }

    private int StripeOn(FsId fs, FileId file, OpenId open)
    {
        using var stored = _eos.DiskOf(fs).Open(file, open);
        return stored.Record.Stripe!.Value.Index;
    }
}
