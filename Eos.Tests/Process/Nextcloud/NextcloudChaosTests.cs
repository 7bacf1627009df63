using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class NextcloudChaosTests(SiteNetwork site) : IClassFixture<SiteNetwork>
{
    [NextcloudFact("nft", "fusermount3")]
    public Task Two_laptops_and_a_mount_end_equal_and_lose_or_publish_no_save_beside_killed_and_silent_nodes() =>
        Seeds.RunAsync(seed =>
            site.RunAsync(
                NextcloudSite.ScriptOf(
                    $"""
                    enroll una; mkdir mount; HOME=/mnt/home/una eos mount mount --path /eos/dev/home/una
                    enroll vic; as una eos share add /eos/dev/home/una --with vic; soon as vic eos ls /eos/dev/home/una
                    mkdir reader; HOME=/mnt/home/vic eos mount reader --path /eos/dev/home/una
                    export -f try_sync
                    /usr/bin/python3 -Bu /mnt/repository/Eos.Tests/Support/Deaths/laptops.py {seed}
                    """
                )
            )
        );
}
