using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>`ns salvage`, where disks and namespace are of different times.</summary>
[Collection(ServicesCollection.Name)]
public sealed class SalvageTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Theory]
    [InlineData("replica", new[] { 0, 1 })]
    [InlineData("rs:2+1", new[] { 0, 1, 2 })]
    public async Task Bytes_without_a_name_come_into_lost_and_found(string layout, int[] nodes)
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
        await space.WholeAsync();
        await MustAsync("rm -r --no-confirmation /eos/dev/lost+found");
    }

    [Fact]
    public async Task Names_without_bytes_are_listed_and_those_whose_bytes_have_changed_or_moved_get_them()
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

        var other = space.Filesystems.Except(moved.Content.Locations).Single();
        foreach (var (from, to) in PathsOf(space, moved).Zip(PathsOf(space, moved.WithLocations([other]))))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Move(from, to);
        }

        var lines = (await MustAsync("ns salvage")).Split('\n').Where(line => line.Contains(space.Directory + "/"));
        Assert.Equal(
            [$"lost {lost.Id}", $"changed {changed.Id}", $"moved {moved.Id}"],
            lines.Select(line => $"{line.Split(' ')[0]} {line.Split("fxid=")[1].Split(' ')[0]}")
        );
        Assert.Equal(3u, (await space.RecordAsync("f70")).Content.Generation);
        foreach (var name in (string[])["f70", "f139"])
            await Instance.Client.GetAsync(space.PathOf(name), new MemoryStream());
    }

    private static List<string> PathsOf(TestSpace space, FileRecord file) =>
        [
            .. file.Content.Locations.SelectMany(fs =>
                (string[])[space.OnDisk(fs, file), space.OnDisk(fs, file) + ".rec"]
            ),
        ];
}
