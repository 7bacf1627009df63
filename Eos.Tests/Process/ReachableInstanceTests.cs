using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the defaults of an <c>./eos up</c> instance when <c>eos.node.host</c> is set.</summary>
public sealed class ReachableInstanceTests
{
    [Fact]
    public async Task A_new_instance_denies_anonymous_writes_is_redundant_and_warns_if_opened_to_everyone()
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_QUIET"] = "1";
        script["EOS_DATA"] = script.Of("data");
        script["EOS_UP_TIMEOUT"] = "240";
        script["EOS_HOST_CONFIG"] = script.Of("node.conf");
        await File.WriteAllTextAsync(
            script.Of("node.conf"),
            """eos { node.host = "127.0.0.1", http.bind = "127.0.0.1", resp.bind = "127.0.0.1" }"""
        );
        var run = await script.RunAsync(
            """
            set -ex; trap './eos down' EXIT
            ./eos up
            ./eos -r 99 99 touch /eos/dev/f && exit 1
            ./eos config replicas | grep '2 replicas'
            ./eos chmod 777 /eos/dev
            ./eos down; ./eos up
            ./eos -r 99 99 touch /eos/dev/f
            grep 'unauthenticated callers can change /eos/dev' data/node1/host.log
            """
        );

        Assert.True(run.Code == 0, run.Error);
    }
}
