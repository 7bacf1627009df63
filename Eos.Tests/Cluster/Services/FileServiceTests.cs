using System.Security.Cryptography;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests the converter, the inspector, and the commands that wait for jobs.</summary>
[Collection(ServicesCollection.Name)]
public sealed class FileServiceTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Fact]
    public async Task A_conversion_is_exclusive_survives_a_master_change_and_changes_only_the_layout()
    {
        var space = await NewSpaceAsync("plain", 0, 1, 2);
        var before = await space.PutAsync("f");
        var path = space.PathOf("f");
        await AssertFailsAsync(Errno.Invalid, "converter not running", $"file convert {path} replica:2");
        await SetAsync("convert config set status=", "on", "off");
        await AssertFailsAsync(Errno.Invalid, "nstripes", $"file convert {path} replica:99");

        space.Filesystems.ForEach(fs => Instance.VolumeOf(fs).Writable.Reset());
        Assert.Contains(
            $"{before.Id.Value:x16}:{space.Name}#00100112",
            await MustAsync($"file convert {path} replica:2")
        );
        await AssertFailsAsync(Errno.Busy, "already scheduled", $"file convert {path} replica:2");
        await Instance.MoveMasterAsync();
        space.Filesystems.ForEach(fs => Instance.VolumeOf(fs).Writable.Set());

        await SaysAsync("^info: no pending conversions", "convert list");
        await space.WaitForAllCopiesAsync();
        var after = await space.RecordAsync("f");
        Assert.Equal(
            (2, before.Id, before.Times, before.Content.Checksum),
            (after.Content.Locations.Length, after.Id, after.Times, after.Content.Checksum)
        );
    }

    [Fact]
    public async Task Clearing_the_tracker_abandons_a_running_job_and_the_service_restarts_it()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        var file = await space.PutAsync("f");
        await SetAsync("convert config set status=", "on", "off");
        await AssertFailsAsync(Errno.Invalid, "drain, balance, fsck or convert", "ns tracker clear");
        space.Filesystems.ForEach(fs => Instance.VolumeOf(fs).Writable.Reset());
        await MustAsync($"file convert {space.PathOf("f")} replica:2");
        var running = await SaysAsync($"fxid={file.Id}", "ns tracker list --name convert -m");
        Assert.Empty(await MustAsync("ns tracker list --name drain -m"));

        // A job that restarts within the same second has the same output, so retry.
        await Eventually.Is(ClearAsync, now => now != running, "the job is given up");
        space.Filesystems.ForEach(fs => Instance.VolumeOf(fs).Writable.Set());

        await SaysAsync("^info: no pending conversions", "convert list");
        Assert.Equal(2, (await space.RecordAsync("f")).Content.Locations.Length);
        await space.WaitForAllCopiesAsync();

        async Task<string> ClearAsync()
        {
            await MustAsync("ns tracker clear --name convert");
            return await MustAsync("ns tracker list --name convert -m");
        }
    }

    [Fact]
    public async Task Shaping_settings_are_applied_atomically()
    {
        await AssertFailsAsync(Errno.Invalid, "nothing to set", "io shaping config set");
        await AssertFailsAsync(
            Errno.Invalid,
            "0 to 1",
            "io shaping config set --limits disabled --io-pressure-threshold 2"
        );
        await AssertFailsAsync(Errno.NotSupported, "once per second", "io shaping config set --estimators-period 200");
        await SetAsync("io shaping config set --reservations ", "disabled", "enabled");
        await SetAsync("io shaping config set --controller-min-limit ", "5M", "1048576");

        Assert.Contains(
            "limits_enabled=true reservations_enabled=false controller_min_limit_bytes_per_sec=5000000",
            await MustAsync("io shaping config ls -m")
        );
    }

    [Fact]
    public async Task A_synchronous_conversion_reports_its_result()
    {
        var space = await NewSpaceAsync("replica", 0, 0, 1, 1, 2, 2);
        await SetAsync("convert config set status=", "on", "off");
        await space.PutAsync("f");

        await AssertFailsAsync(Errno.NoSpace, "has 12 filesystem(s)", $"file convert --sync {space.PathOf("f")} qrain");
        await MustAsync($"file convert --sync {space.PathOf("f")} raid6");
        Assert.Equal("raid6", (await space.RecordAsync("f")).Content.Layout.TypeName);
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task The_inspector_counts_hard_links_separately_and_their_bytes_once()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.PutAsync("f");
        await Instance.Client.LinkAsync(space.PathOf("symbolic"), "f");
        await Instance.Client.AskAsync<Eos.Gateway.GatewayProtocol.Done>(
            head => new Api.MountProtocol.MakeHardLink(head, space.PathOf("f"), space.PathOf("g")),
            default
        );
        await MustAsync("space config default space.inspector.interval=1");
        await SetAsync("space config default space.inspector=", "on", "off");

        await SaysAsync("files=1 hardlinks=2 hardlinkvolume=5000 symlinks=1 volume=5000", "inspector -l -m");
    }

    [Fact]
    public async Task The_inspector_counts_a_dropped_replica_until_it_is_restored()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await SetAsync("service config repair status=", "off", "on");
        var file = await space.PutAsync("f");
        await MustAsync($"file drop {space.PathOf("f")} {file.Content.Locations[0]}");
        await MustAsync("space config default space.inspector.interval=1");
        await SetAsync("space config default space.inspector=", "on", "off");

        var counted = await SaysAsync("repdelta:-1=1 ", "inspector -l -m");
        Assert.Contains("tag=user::bytes::disk username=root uid=0 bytes=5000", counted);
        Assert.Contains("tag=group::bytes::disk groupname=root gid=0 bytes=5000", counted);
        Assert.Matches("tag=user::cost::disk username=root uid=0 cost=[0.]+ price=20[0.]* currency=EOS", counted);
        Assert.Contains("tag=birthtime::files bin=0 value=1", counted);
        Assert.Contains("tag=size::files bin=1048576 value=1", counted);
        Assert.Equal(
            $"fxid:{file.Id} layoutid:{file.Content.Layout} repdelta:-1\n",
            await MustAsync("inspector -l -p")
        );
        var exported = (await MustAsync("inspector -e")).Split('\'')[1];
        Assert.StartsWith($"fxid:{file.Id} ", await File.ReadAllTextAsync(exported));
        File.Delete(exported);
        await MustAsync($"file adjustreplica {space.PathOf("f")}");
        Assert.DoesNotContain("repdelta:-1", await SaysAsync("repdelta:0=1 ", "inspector -L"));
    }

    [Theory]
    [InlineData("replica:2")]
    [InlineData("rs:2+1")]
    public async Task A_conversion_can_change_the_type_of_the_checksum(string layout)
    {
        var space = await NewSpaceAsync("plain", 0, 1, 2);
        await SetAsync("convert config set status=", "on", "off");
        var file = await space.PutAsync("f");
        var bytes = await File.ReadAllBytesAsync(space.OnDisk(file.Content.Locations[0], file));
        var line = $"file convert --sync {space.PathOf("f")} {layout} {space.Name} scattered";

        await AssertFailsAsync(Errno.Invalid, "unknown checksum", $"{line} md6");
        await MustAsync($"{line} sha256");
        var content = (await space.RecordAsync("f")).Content;
        Assert.Equal(
            new Checksum(ChecksumType.Sha256, Convert.ToHexStringLower(SHA256.HashData(bytes))),
            content.Checksum
        );
        Assert.Equal(ChecksumType.Sha256, content.Layout.Checksum);
        await space.WaitForAllCopiesAsync();
        await MustAsync($"fsck repair --fxid {file.Id}");
    }

    [Fact]
    public async Task Policies_convert_files_when_they_are_created_and_when_they_are_read()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        var other = await NewSpaceAsync("plain", 0);
        var config = $"space config {space.Name} space.policy.conversion";
        await AssertFailsAsync(Errno.Invalid, "LAYOUT@SPACE", $"{config}.creation=replica:2");
        await AssertFailsAsync(Errno.Invalid, "<BYTES", $"{config}.creation.size=5");
        await MustAsync($"{config}.creation=replica:2@{space.Name}");
        await MustAsync($"{config}.creation.size=>4000");
        await MustAsync($"{config}.access=plain@{other.Name}");
        await SetAsync("convert config set status=", "on", "off");
        await SetAsync("space config default space.policy.conversion=", "on", "off");

        await space.PutAsync("small", 4000);
        await Instance.Client.PutAsync(space.PathOf("large"), new MemoryStream(new byte[4001]));
        await Eventually.Is(
            () => space.RecordAsync("large"),
            file => file.Content.Locations.Length == 2,
            "it is converted"
        );
        Assert.Equal(1, (await space.RecordAsync("small")).Content.Layout.Stripes);

        await space.VerifyContentsAsync();
        await Eventually.Is(
            () => space.RecordAsync("small"),
            file => file.Content.Locations.SequenceEqual(other.Filesystems),
            "it has moved"
        );
    }

    [Fact]
    public async Task A_move_that_outlasts_its_command_continues_as_a_queued_job()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        var file = await space.PutAsync("f");
        var source = file.Content.Locations[0];
        var target = space.Filesystems.Single(fs => fs != source);
        Instance.VolumeOf(target).Writable.Reset();

        var queue = $"service queue clone {file.Id}";
        Assert.Contains($"'eos {queue}'", await MustAsync($"file move {space.PathOf("f")} {source} {target}"));
        Assert.Contains($"move to filesystem {target} from {source}", await MustAsync(queue));
        Instance.VolumeOf(target).Writable.Set();
        await SaysAsync("^$", $"{queue} -m");
        await space.WaitForAllCopiesAsync(without: source);
    }
}
