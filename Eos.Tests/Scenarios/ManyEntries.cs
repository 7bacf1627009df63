using Eos.Namespace;

namespace Eos.Tests.Scenarios;

/// <summary>
/// Tests recursive commands on a directory whose entry count exceeds both the page size and the number of operations
/// that it retains per client.
/// </summary>
[Collection(WholeInstance.Name)]
public sealed class ManyEntries(ScenarioInstance instance) : Scenario(instance)
{
    private const int Many = Outcomes.MaxPerClient + 100;

    [Fact]
    public async Task Everything_in_a_large_directory_is_changed_recycled_and_purged()
    {
        await Ok($"mkdir {D}/t");
        await Each(i => Ok($"mkdir {D}/t/d{i}"));
        await Each(i => Ok($"touch {D}/t/f{i}"));
        await Ok($"chown -r 7:8 {D}/t");
        await Ok($"attr -r set user.a=1 {D}/t");
        await Ok($"acl -R u:7=rx {D}/t");
        var shown = Lines(await Ok($"find {D}/t --fileinfo"));
        Assert.Equal((2 * Many) + 1, shown.Count(line => Value(line, "uid") == "7" && Value(line, "gid") == "8"));
        Assert.Equal(Many + 1, shown.Count(line => line.Contains("u:7:rx", StringComparison.Ordinal)));

        await Ok($"recycle config --add-bin {D}");
        var key = (await Ok($"rm -r {D}/t")).Trim().Split(' ')[^1].Trim('\'');
        Assert.StartsWith("success: purged 1 bulk deletions", await Ok($"recycle purge --all -k {key}"));
        Assert.DoesNotContain($"{D}/t", await Ok("recycle ls --all"));
    }

    [Fact]
    public async Task A_large_directory_is_removed_by_one_command()
    {
        await Ok($"mkdir {D}/t");
        await Each(i => Ok($"touch {D}/t/f{i}"));
        await Ok($"rm -r {D}/t");
        Assert.Equal("", await Ok($"ls {D}"));
    }

    private static Task Each(Func<int, Task> make) =>
        Parallel.ForAsync(0, Many, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (i, _) => await make(i));
}
