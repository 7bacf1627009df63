using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks that commands that start work wait for its result or print the job's name.</summary>
[Collection(ServicesCollection.Name)]
public sealed class WaitingCommandTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Theory]
    [InlineData("-resync")]
    [InlineData("-rate 5")]
    public async Task Verify_names_the_repair_job_for_the_damage_that_it_finds(string option)
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        var line = $"file verify {space.PathOf("f")} {option}";
        Assert.DoesNotContain("info:", await MustAsync(line));

        var lost = space.OnDisk(file.Content.Locations[0], file);
        File.Delete(lost);
        Assert.Contains($"'eos service queue repair {file.Id}'", await MustAsync(line));
        await Eventually.True(() => File.Exists(lost), "the replica is made again");
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task Verify_waits_until_a_correction_is_committed_and_reports_one_that_fails()
    {
        var space = await NewSpaceAsync("plain", 0);
        var file = await space.PutAsync("f");
        var fs = space.Filesystems[0];
        var line = $"file verify {space.PathOf("f")} -commitsize -commitchecksum";
        await File.AppendAllTextAsync(space.OnDisk(fs, file), "more");

        Assert.Equal($"success: sending verify to fsid={fs}\n", await MustAsync(line));
        Assert.Equal(file.Content.Size + 4, (await space.RecordAsync("f")).Content.Size);

        File.Delete(space.OnDisk(fs, file));
        (await Instance.RunAsync(line)).MustBe(Kernel.Errno.InputOutput, $"info: not done on fsid={fs}: ");
    }

    [Fact]
    public async Task Boot_with_syncmgm_counts_the_missing_replicas_and_names_their_repair_queue()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var files = await space.PutManyAsync(3);
        var fs = space.Filesystems[0];
        var lost = space.OnDisk(fs, files[1]);
        File.Delete(lost);

        Assert.EndsWith(
            $"info: missing or wrong on fs={fs}: 1; 'eos service queue repair' lists the unfinished jobs\n",
            await MustAsync($"fs boot {fs} --syncmgm")
        );
        await Eventually.True(() => File.Exists(lost), "the replica is made again");
        await space.WaitForAllCopiesAsync();
    }
}
