using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class LargeSiteTests
{
    [Fact]
    public async Task The_guide_builds_groups_with_one_disk_per_node_that_store_its_layout()
    {
        await using var site = new Site();
        await site.FollowAsync(Guide.FirstDay, "Set up the instance");
        await site.FollowAsync(Guide.PlanALargeSite, "Groups");
        await Eventually.Is(
            () => site.EosAsync("fs ls"),
            listing => Regex.Count(listing, @"/data2/eos +default\.1 .*booted.*online") == 3,
            "the new disks form the second group"
        );

        await site.FollowAsync(Guide.PlanALargeSite, "Layout");
        await site.EosAsync($"cp {RepositoryFile.Path("README.md")} /eos/dev/file?eos.group=1");
        Assert.Equal(3, Regex.Count(await site.EosAsync("fileinfo /eos/dev/file"), @" default\.1 "));
    }
}
