using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks that missing copies are restored automatically, and reported until then.</summary>
[Collection(ServicesCollection.Name)]
public sealed class RepairTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Fact]
    public async Task The_copies_of_a_dead_disk_are_rebuilt()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var before = await space.PutManyAsync(6);
        var dead = before[0].Content.Locations[0];
        var others = space.Filesystems.FindAll(fs => fs != dead);
        others.ForEach(fs => Instance.VolumeOf(fs).Writable.Reset());
        await MustAsync($"fs config {dead} configstatus=draindead");
        Assert.Contains($"filesystem {dead} is dead", await MustAsync("health"));
        others.ForEach(fs => Instance.VolumeOf(fs).Writable.Set());

        await space.WaitForAllCopiesAsync(dead);
        Assert.Equal(
            before.Select(file => (file.Id, file.Times, file.Open)),
            (await space.RecordsAsync()).Select(file => (file.Id, file.Times, file.Open))
        );
        await SaysAsync(Healthy, "health");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_source_rebuilds_all_missing_stripes_from_one_read_of_the_others(int missing)
    {
        const long stripe = 300_000;
        var space = await NewSpaceAsync("raid6", 0, 0, 1, 1, 2, 2);
        var file = await space.PutAsync("f", 4 * (int)stripe);
        var targets = await space.AddAsync(0, [3, 3]);
        var dead = file.Content.Locations.Take(missing).ToArray();
        await SetAsync("service config repair status=", "off", "on");
        foreach (var fs in dead)
            await MustAsync($"fs config {fs} configstatus=off");
        await SetAsync("service config repair grace=", "0", "900");
        await MustAsync("service config repair status=on");

        await Eventually.Is(
            () => space.RecordAsync("f"),
            now => !now.Content.Locations.Intersect(dead).Any(),
            "it is rebuilt"
        );

        // The meters count only bytes sent to other filesystems, and the fourth stripe is read locally.
        Assert.Equal(3 * stripe, file.Content.Locations.Sum(fs => Instance.MeterOf(fs).BytesRead));
        Assert.Equal(missing * stripe, targets.Sum(fs => Instance.MeterOf(fs).BytesWritten));
        await space.WaitForAllCopiesAsync(dead);
    }

    [Fact]
    public async Task An_offline_disk_is_reported_immediately_and_its_copies_are_rebuilt_after_the_grace_period()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var file = await space.PutAsync("f");
        var away = file.Content.Locations[0];
        await MustAsync($"fs config {away} configstatus=off");

        Assert.Contains($"filesystem {away} is offline", await SaysAsync("WARNING: 1 file is degraded", "health"));
        await SaysAsync($"WARNING: {space.PathOf("f")} remains degraded: filesystem {away} is offline", "health");
        Assert.Equal($"degraded 1/2 {space.PathOf("f")} ({away}:rep_offline)\n", await MustAsync("health files"));
        Assert.Matches(
            "(?s)Status: locations::incomplete.*Redundancy: d1",
            await MustAsync($"fileinfo {space.PathOf("f")}")
        );
        Assert.Equal(file.Content.Locations.ToArray(), (await space.RecordAsync("f")).Content.Locations.ToArray());

        await SetAsync("service config repair grace=", "0", "900");
        await space.WaitForAllCopiesAsync(away);
    }

    [Fact]
    public async Task A_file_whose_replicas_are_all_damaged_is_reported_as_lost_and_left_unchanged()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var file = await space.PutAsync("f");
        foreach (var fs in file.Content.Locations)
            space.Damage(fs, file);
        var damaged = await File.ReadAllBytesAsync(space.OnDisk(file.Content.Locations[0], file));
        await MustAsync($"file verify {space.PathOf("f")}");

        await SaysAsync("FAIL: 1 file is lost", "health");
        await SaysAsync("status=locations::lost", $"fileinfo {space.PathOf("f")} -m");
        await SaysAsync($"fxid={file.Id} findings: 0 good replicas online", "service status repair");
        await AssertFailsAsync((Errno)1, "warning: 1 file is lost", "ns check");
        Assert.Contains($"lost     0/2 {space.PathOf("f")}", await MustAsync("health files lost"));
        Assert.Matches(@"files inaccessible\s+:= 1", await MustAsync($"fs status {file.Content.Locations[0]} -r"));
        Assert.Equal(file.Content.Locations.ToArray(), (await space.RecordAsync("f")).Content.Locations.ToArray());
        Assert.All(file.Content.Locations, fs => Assert.Equal(damaged, File.ReadAllBytes(space.OnDisk(fs, file))));

        await MustAsync($"rm {space.PathOf("f")}");
        await SaysAsync(Healthy, "health");
    }

    [Theory]
    [InlineData("replica", new[] { 0, 1 })]
    [InlineData("raid6", new[] { 0, 0, 1, 1, 2, 2 })]
    public async Task Copies_that_are_damaged_in_different_blocks_are_repaired_from_each_other(
        string layout,
        int[] nodes
    )
    {
        var space = await NewSpaceAsync(layout, nodes);
        var file = await space.PutAsync("f", size: 3_000_000);
        var paths = file.Content.Locations.Select(fs => space.OnDisk(fs, file)).ToList();
        var intact = paths.ConvertAll(File.ReadAllBytes);

        // Each damaged block keeps only the minimum number of intact copies needed to read it.
        foreach (var (i, fs) in file.Content.Locations.Index())
            space.Damage(fs, file, at: 100 + (i / (nodes.Length - file.Content.Layout.Needed) * 300_000));
        await MustAsync($"file verify {space.PathOf("f")}");

        await Eventually.True(
            () => paths.Zip(intact).All(copy => File.ReadAllBytes(copy.First).SequenceEqual(copy.Second)),
            "all copies are repaired"
        );
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task A_file_with_damaged_replicas_on_read_only_disks_is_rebuilt_on_other_disks()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f", size: 400_000);
        await space.AddAsync(0, [2, 3]);
        foreach (var (i, fs) in file.Content.Locations.Index())
        {
            await MustAsync($"fs config {fs} configstatus=ro");
            space.Damage(fs, file, at: i * 300_000);
        }
        await MustAsync($"file verify {space.PathOf("f")}");

        await space.WaitForAllCopiesAsync([.. file.Content.Locations]);
    }

    [Fact]
    public async Task A_damaged_replica_on_a_read_only_disk_is_rebuilt_on_another_disk()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var file = await space.PutAsync("f");
        var bad = file.Content.Locations[0];
        await MustAsync($"fs config {bad} configstatus=ro");
        space.Damage(bad, file);
        Assert.Contains($"'eos service queue repair {file.Id}'", await MustAsync($"file verify {space.PathOf("f")}"));

        await space.WaitForAllCopiesAsync(bad);
    }

    [Fact]
    public async Task Health_names_a_file_that_cannot_be_repaired_and_gives_the_reason()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var dead = (await space.PutAsync("f")).Content.Locations[0];

        await MustAsync($"fs config {dead} configstatus=off");
        await SetAsync("service config repair grace=", "0", "900");

        var path = space.PathOf("f");
        await SaysAsync($"{path} remains degraded: filesystem {dead} is offline; its last repair failed: .", "health");
        await SaysAsync($"degraded 1/2 {path} .*: its last repair failed: .", "health files");
    }

    [Fact]
    public async Task The_tracker_lists_only_incomplete_files_and_only_until_they_are_repaired()
    {
        var space = await NewSpaceAsync("raid6", 0, 0, 1, 1, 2, 2);
        await space.PutManyAsync(2);
        var away = space.Filesystems[0];
        await SetAsync("service config repair status=", "off", "on");
        await MustAsync($"file drop {space.PathOf("f0")} {space.Filesystems[1]}");
        await MustAsync($"fs config {away} configstatus=off");

        await SaysAsync($"degraded 5/6 {space.PathOf("f1")}", "health files");
        var listed = $"degraded 4/6 {space.PathOf("f0")} ({away}:rep_offline)\n";
        Assert.Equal(listed, await MustAsync("tracker"));
        Assert.Equal(listed, await MustAsync("space tracker"));

        await MustAsync($"fs config {away} configstatus=rw");
        await MustAsync("service config repair status=on");
        await space.WaitForAllCopiesAsync();
        Assert.Empty(await MustAsync("tracker"));
    }

    [Fact]
    public async Task Dropfiles_queues_the_repair_of_the_files_that_lack_a_copy_afterwards()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        await SetAsync("service config repair status=", "off", "on");
        var file = await space.PutAsync("f");
        var fs = file.Content.Locations[0];
        await MustAsync($"fs config {fs} configstatus=ro");
        await MustAsync($"fs dropfiles {fs}");
        Assert.Contains($"{file.Id}", await MustAsync("service queue repair"));

        await MustAsync("service config repair status=on");
        await space.WaitForAllCopiesAsync(fs);
    }

    [Fact]
    public async Task Verify_returns_when_the_replica_is_repaired()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        var path = space.OnDisk(file.Content.Locations[0], file);
        var right = await File.ReadAllBytesAsync(path);
        space.Damage(file.Content.Locations[0], file);

        Assert.DoesNotContain("not done yet", await MustAsync($"file verify {space.PathOf("f")}"));
        Assert.Equal(right, await File.ReadAllBytesAsync(path));
    }

    [Fact]
    public async Task The_damaged_replica_is_the_one_dropped_when_there_is_a_surplus()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        await SetAsync("service config repair status=", "off", "on");
        var file = await space.PutAsync("f");
        var third = space.Filesystems.Except(file.Content.Locations).Single();
        await MustAsync($"file replicate {space.PathOf("f")} {file.Content.Locations[0]} {third}");
        await MustAsync($"fs config {third} configstatus=ro"); // would be dropped if all were intact
        space.Damage(file.Content.Locations[1], file);
        await SaysAsync("surplus", "health files");

        await MustAsync("service config repair status=on");
        await space.WaitForAllCopiesAsync(file.Content.Locations[1]);
    }

    [Fact]
    public async Task Two_replicas_on_one_node_are_spread_over_two_nodes()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await space.PutAsync("f");
        var beside = (await space.AddAsync(0, [0]))[0];
        await MustAsync($"file move {space.PathOf("f")} {space.Filesystems[1]} {beside}");

        await Eventually.Is(
            () => space.RecordAsync("f"),
            now => now.Content.Locations.Contains(space.Filesystems[1]),
            "one goes back"
        );
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task Stripes_crowded_on_a_node_are_listed_and_spread_once_another_node_is_writable()
    {
        var space = await NewSpaceAsync("raid6", 0, 0, 0, 1, 1, 1, 2, 2);
        var third = space.Filesystems[6..];
        foreach (var fs in third)
            await MustAsync($"fs config {fs} configstatus=ro");
        await space.PutAsync("f");
        await MustAsync($"mkdir {space.PathOf("d")}");
        await MustAsync($"mv {space.PathOf("f")} {space.PathOf("d/f")}");
        await SaysAsync($"crowded +6/6 {space.PathOf("d/f")}", "health files");
        await SaysAsync("WARNING: 1 file is crowded on one node", "health");
        await MustAsync($"mv {space.PathOf("d/f")} {space.PathOf("f")}");

        foreach (var fs in third)
            await MustAsync($"fs config {fs} configstatus=rw");
        await Eventually.Is(
            () => space.RecordAsync("f"),
            now => third.All(now.Content.Locations.Contains),
            "each node has two stripes"
        );
        await space.WaitForAllCopiesAsync();
        await SaysAsync("^$", "health files");
    }

    [Fact]
    public async Task Cloning_a_filesystem_queues_jobs_and_reports_why_a_job_failed()
    {
        var space = await NewSpaceAsync("plain", 0);
        await SetAsync("service config repair status=", "off", "on");
        var files = await space.PutManyAsync(3);
        var source = space.Filesystems[0];
        var target = (await space.AddAsync(0, [1]))[0];
        File.WriteAllBytes(space.OnDisk(source, files[1]), new byte[5000]);
        await MustAsync($"fs clone {source} {target}");

        await SaysAsync($"failed .* fxid={files[1].Id} queue: filesystem {target}: ", "service status clone");
        await SaysAsync($@"^\S*/f1 => found on {source} - missing on {target}\n$", $"fs compare {source} {target}");
        await AssertFailsAsync(
            Errno.InputOutput,
            $"filesystem {target}",
            $"file move {space.PathOf("f1")} {source} {target}"
        );
    }

    [Theory]
    [InlineData("repair ntx=5001", "'ntx' must be a number from 0 to 5000, not '5001'")]
    [InlineData("repair status=maybe", "'status' must be on or off")]
    [InlineData("repair speed=1", "'speed' is not a key of repair; valid keys: status, grace")]
    [InlineData("repair off", "'off' is not of the form KEY=VALUE")]
    public Task An_invalid_setting_is_rejected_with_a_reason(string args, string reason) =>
        AssertFailsAsync(Errno.Invalid, reason, $"service config {args}");
}
