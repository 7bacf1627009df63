using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests which files the LRU service removes, converts and keeps.</summary>
public sealed class LruTests(ServiceInstance instance) : ServiceTest(instance), IClassFixture<ServiceInstance>
{
    [Fact]
    public async Task Lru_removes_files_whose_whole_name_matches_and_converts_by_rule()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        await MustAsync($"mkdir {space.PathOf("empty")}");
        await MustAsync($"attr set sys.lru.expire.empty=0s {space.PathOf("empty")}");
        await AssertFailsAsync(
            Errno.Invalid,
            "REGEX:AGE",
            $"attr set sys.lru.expire.match=log.*:1s,*.tmp:1s {space.Directory}"
        );
        await MustAsync($"attr set sys.lru.expire.match=log.*:0s,young:1h {space.Directory}");
        await MustAsync($"convert rule {space.Directory} replica:2");
        foreach (var name in (string[])["log1", "mylog1", "young"])
            await space.PutAsync(name);
        await StartLruAsync();

        await SaysAsync("^mylog1\nyoung\n$", $"ls {space.Directory}");
        await Eventually.Is(
            () => space.RecordAsync("young"),
            file => file.Content.Locations.Length == 2,
            "it is converted"
        );
    }

    [Fact]
    public async Task A_running_conversion_started_by_a_rule_is_listed()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        await space.PutAsync("f");
        var file = await space.RecordAsync("f");
        var target = Instance.VolumeOf(space.Filesystems.Except(file.Content.Locations).Single());
        target.Writable.Reset();
        try
        {
            await MustAsync($"convert rule {space.Directory} replica:2");
            await StartLruAsync();

            await SaysAsync($"fxid={file.Id} job={file.Id.Value:x16}:", "convert list -m");
        }
        finally
        {
            target.Writable.Set();
        }
        await SaysAsync("no pending conversions", "convert list");
    }

    [Fact]
    public async Task Above_the_high_watermark_the_oldest_files_are_removed_down_to_the_low_watermark()
    {
        var space = await NewSpaceAsync("plain", 0);
        await MustAsync($"quota set -g 99 -v 50k -p {space.Directory}");
        await MustAsync($"attr set sys.lru.lowwatermark=40 {space.Directory}");
        await MustAsync($"attr set sys.lru.highwatermark=80 {space.Directory}");
        await MustAsync($"attr set sys.accounting.vos=atlas,cms {space.Directory}");
        await space.PutManyAsync(9);
        await StartLruAsync();

        await SaysAsync("^f5\nf6\nf7\nf8\n$", $"ls {space.Directory}");
        await SaysAsync(
            "(?s)\"totalsize\": 50000,\\s+\"usedsize\": 20000,\\s+\"numberoffiles\": 4.*\"cms\"",
            "accounting report"
        );
        await MustAsync($"quota rmnode --really-want -p {space.Directory}");
    }

    [Theory]
    [InlineData(10, 20, "watermarks require a project volume quota")]
    [InlineData(20, 10, "sys.lru.lowwatermark must not be above sys.lru.highwatermark")]
    public async Task Invalid_watermarks_remove_nothing_and_are_reported(int low, int high, string error)
    {
        var space = await NewSpaceAsync("plain", 0);
        await MustAsync($"quota set -u 4001 -v 1k -p {space.Directory}");
        await MustAsync($"attr set sys.lru.lowwatermark={low} {space.Directory}");
        await MustAsync($"attr set sys.lru.highwatermark={high} {space.Directory}");
        await space.PutAsync("f");
        await StartLruAsync();

        await SaysAsync(error, "service status lru");
        Assert.Equal("f\n", await MustAsync($"ls {space.Directory}"));
        await MustAsync($"attr rm sys.lru.lowwatermark {space.Directory}");
        await MustAsync($"quota rmnode --really-want -p {space.Directory}");
    }

    [Fact]
    public async Task Versions_do_not_count_toward_the_watermarks_in_later_scans()
    {
        var space = await NewSpaceAsync("plain", 0);
        await MustAsync($"quota set -g 99 -v 50k -p {space.Directory}");
        await MustAsync($"attr set sys.versioning=9 {space.Directory}");
        await MustAsync($"attr set sys.lru.lowwatermark=20 {space.Directory}");
        await MustAsync($"attr set sys.lru.highwatermark=30 {space.Directory}");
        await space.PutManyAsync(3);
        for (var i = 0; i < 5; i++)
            await space.PutAsync("kept");
        await StartLruAsync();

        await SaysAsync("^f2\nkept\n$", $"ls {space.Directory}");
        await AwaitWalkAsync();
        Assert.Equal("f2\nkept\n", await MustAsync($"ls {space.Directory}"));
        await MustAsync($"quota rmnode --really-want -p {space.Directory}");
    }

    [Fact]
    public async Task A_file_that_is_being_written_is_not_removed()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.PutAsync("f");
        var volume = Instance.VolumeOf(space.Filesystems[0]);
        volume.Writable.Reset();
        await using var file = Instance.Client.Open(space.PathOf("f"));
        var writing = WriteAsync();
        await Eventually.True(() => volume.Waiting > 0, "the update has begun");
        await MustAsync($"attr set sys.lru.expire.match=f:0s {space.Directory}");
        await StartLruAsync();

        await SaysAsync($"{space.PathOf("f")}: the file is being written", "service status lru");
        await MustAsync("space config default space.lru=off");
        await SaysAsync("service=lru state=off .*running=0", "service ls -m");
        volume.Writable.Set();
        await writing;
        Assert.Equal(5003ul, (await space.RecordAsync("f")).Content.Size);

        async Task WriteAsync()
        {
            await file.WriteAsync(new byte[3], 5000);
            await file.SyncAsync();
        }
    }

    [Fact]
    public async Task The_tracker_removes_only_expired_leftovers_of_uploads()
    {
        var space = await NewSpaceAsync("plain", 0);
        foreach (var folder in (string[])[".sys.a#.big.1", ".sys.a#.empty.2", ".sys.a#.a-tree"])
            await Instance.Client.MakeDirectoryAsync(space.PathOf(folder));
        foreach (var name in (string[])[".sys.a#.big.1/0", ".sys.a#.big.1/1", ".sys.a#.a-tree/f", ".sys.a#.f.3", "f"])
            await space.PutAsync(name);
        var before = await ListAsync();
        await SetAsync("service config tracker interval=", "1", "3600");
        await SaysAsync(@"service=tracker .* done=([4-9]|\d\d+) ", "service ls -m");
        Assert.Equal(before, await ListAsync());

        await SetAsync("service config tracker age=", "0", "172800");

        await Eventually.Is(ListAsync, names => names == ".sys.a#.a-tree f", "the left-overs are gone");
        await Instance.Client.StatAsync(space.PathOf(".sys.a#.a-tree/f"));

        async Task<string> ListAsync() =>
            string.Join(
                ' ',
                await Instance.Client.ListAsync(space.Directory).Select(entry => entry.Name).ToListAsync()
            );
    }

    /// <summary>Waits until an LRU scan that began after this call has finished.</summary>
    private async Task AwaitWalkAsync()
    {
        for (var i = 0; i < 2; i++)
        {
            await MustAsync("mkdir /eos/dev/marker");
            await MustAsync("attr set sys.lru.expire.empty=0s /eos/dev/marker");
            await Eventually.Is(
                () => Instance.RunAsync("stat /eos/dev/marker"),
                said => said.Code != 0,
                "a walk comes by"
            );
        }
    }

    private async Task StartLruAsync()
    {
        await MustAsync("space config default space.lru.interval=1");
        await SetAsync("space config default space.lru=", "on", "off");
    }
}
