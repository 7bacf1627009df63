using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests <c>ns salvage</c> when the disks and the namespace date from different points in time.</summary>
[Collection(ServicesCollection.Name)]
public sealed class SalvageTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Theory]
    [InlineData("replica", new[] { 0, 1 })]
    [InlineData("rs:2+1", new[] { 0, 1, 2 })]
    public async Task Data_without_a_namespace_entry_is_recovered_into_lost_and_found(string layout, int[] nodes)
    {
        var space = await NewSpaceAsync(layout, nodes);
        var file = await space.PutAsync("f", 5001);
        var saved = PathsOf(space, file).ToDictionary(path => path, File.ReadAllBytes);
        await MustAsync($"rm {space.PathOf("f")}");
        await Eventually.Is(
            () => Instance.RunAsync($"fileinfo fxid:{file.Id}"),
            said => said.Code != 0,
            "it is deleted"
        );
        foreach (var (path, bytes) in saved)
            await File.WriteAllBytesAsync(path, bytes);
        var found = $"/eos/dev/lost+found/{file.Id}";

        Assert.Matches(
            $"nameless fxid={file.Id} size=5001 .*found/{file.Id}\n",
            await MustAsync("ns salvage --dry-run")
        );
        Assert.NotEqual(0, (await Instance.RunAsync($"stat {found}")).Code);
        Assert.Contains($"nameless fxid={file.Id}", await MustAsync("ns salvage"));
        Assert.DoesNotContain($"fxid={file.Id}", await MustAsync("ns salvage"));

        await MustAsync($"mv {found} {space.PathOf("f")}");
        await space.WaitForAllCopiesAsync();
        await MustAsync("rm -r --no-confirmation /eos/dev/lost+found");
    }

    [Fact]
    public async Task Files_without_data_are_listed_as_lost_and_changed_or_moved_data_is_reattached()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        var files = await space.PutManyAsync(140, size: 200); // more than a page
        var (lost, changed, moved) = (files[0], files[70], files[139]);
        PathsOf(space, lost).ForEach(File.Delete);

        var path = PathsOf(space, changed)[1];
        var newer = ReplicaRecordWire.Read(await File.ReadAllBytesAsync(path))! with
        {
            Open = new OpenId(OpSource.Fresh().Next()),
            Generation = 3,
        };
        await File.WriteAllBytesAsync(path, ReplicaRecordWire.Write(newer));

        MoveOnDisk(space, moved, space.Filesystems.Except(moved.Content.Locations).Single());

        Assert.Equal([$"lost {lost.Id}", $"changed {changed.Id}", $"moved {moved.Id}"], await SalvageAsync(space));
        Assert.Equal(3u, (await space.RecordAsync("f70")).Content.Generation);
        foreach (var name in (string[])["f70", "f139"])
            await Instance.Client.GetAsync(space.PathOf(name), new MemoryStream());
    }

    [Fact]
    public async Task A_filesystem_stops_counting_a_copy_as_bad_once_the_salvage_has_found_it_elsewhere()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        var file = await space.PutAsync("f");
        var former = file.Content.Locations.Single();
        MoveOnDisk(space, file, space.Filesystems.Single(fs => fs != former));
        await Instance.RunAsync($"file verify {space.PathOf("f")}");
        await WaitForBadCopiesAsync(1);

        Assert.Equal([$"moved {file.Id}"], await SalvageAsync(space));

        await WaitForBadCopiesAsync(0);

        Task WaitForBadCopiesAsync(ulong count) =>
            Eventually.Is(
                () => Instance.Client.FilesystemsAsync(),
                all => all.Rows.Single(row => row.Id == former).Report.Usage.Faults.Open == count,
                $"filesystem {former} counts {count} bad copies"
            );
    }

    [Fact]
    public async Task Files_that_are_or_may_be_on_tape_are_not_reported_as_lost()
    {
        var space = await NewSpaceAsync("plain", 0);
        var files = await space.PutManyAsync(3);
        foreach (var n in (int[])[0, 1])
            await MustAsync($"file workflow {space.PathOf($"f{n}")} default archived {TapeCopy.VersionOf(files[n])}");
        var evicted = PathsOf(space, files[0]).ToDictionary(path => path, File.ReadAllBytes);
        await MustAsync($"evict {space.PathOf("f0")}");
        await Eventually.Is(() => Task.FromResult(evicted.Keys.Any(File.Exists)), exists => !exists, "it is evicted");
        foreach (var (path, bytes) in evicted)
            await File.WriteAllBytesAsync(path, bytes); // A listing from before the deletion still has the copy.
        await MustAsync($"attr set sys.workflow.closew.default=proto {space.Directory}");
        foreach (var evictedLater in files[1..])
            PathsOf(space, evictedLater).ForEach(File.Delete);

        Assert.Equal([$"evicted {files[1].Id}", $"ask-tape {files[2].Id}"], await SalvageAsync(space));
        Assert.True((await space.RecordAsync("f1")).IsOffline());
        Assert.Equal([$"ask-tape {files[2].Id}"], await SalvageAsync(space));
        PathsOf(space, files[0]).ForEach(File.Delete);
    }

    [Fact]
    public async Task Files_of_a_retired_disk_are_found_elsewhere_and_count_as_lost_only_with_the_gone_option()
    {
        var space = await NewSpaceAsync("plain", 0);
        var retired = space.Filesystems.Single();
        var files = await space.PutManyAsync(2);
        var other = (await space.AddAsync(0, [1])).Single();
        foreach (var (from, to) in PathsOf(space, files[0]).Zip(PathsOf(space, files[0].WithLocations([other]))))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Copy(from, to);
        }
        await MustAsync($"fs config {retired} configstatus=off");
        try
        {
            await Instance.WaitForOutputAsync("configstatus=off", $"fs ls -m {retired}");
            Assert.True(space.IsKept(other, files[0]), "the copy is still on the other disk");
            Assert.Equal([$"moved {files[0].Id}"], await SalvageAsync(space, expected: 1));
            Assert.Equal([other], (await space.RecordAsync("f0")).Content.Locations.ToArray());
            Assert.Equal([$"lost {files[1].Id}"], await SalvageAsync(space, $" --gone {retired}"));
        }
        finally
        {
            PathsOf(space, files[0]).ForEach(File.Delete);
            await MustAsync($"fs config {retired} configstatus=rw");
        }
    }

    /// <summary>
    /// Runs <c>ns salvage</c> and returns the state and id of each file that it reports in the space.
    /// </summary>
    private async Task<string[]> SalvageAsync(TestSpace space, string options = "", int expected = 0)
    {
        var outcome = await Instance.RunAsync($"ns salvage{options}");
        Assert.True(outcome.Code == expected, $"{outcome}");
        var lines = outcome.Output.Split('\n').Where(line => line.Contains(space.Directory + "/"));
        return [.. lines.Select(line => $"{line.Split(' ')[0]} {line.Split("fxid=")[1].Split(' ')[0]}")];
    }

    private static void MoveOnDisk(TestSpace space, FileRecord file, FsId target)
    {
        foreach (var (from, to) in PathsOf(space, file).Zip(PathsOf(space, file.WithLocations([target]))))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Move(from, to);
        }
    }

    private static List<string> PathsOf(TestSpace space, FileRecord file) =>
        [
            .. file.Content.Locations.SelectMany(fs =>
                (string[])[space.OnDisk(fs, file), space.OnDisk(fs, file) + ".rec"]
            ),
        ];
}
