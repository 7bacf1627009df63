using Eos.Instance;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests the output of <c>eos health</c>, and the services that wait while deletion is paused.</summary>
public sealed class HealthTests(ServiceInstance instance) : ServiceTest(instance), IClassFixture<ServiceInstance>
{
    [Fact]
    public async Task Queued_workflow_events_wait_after_a_restore_until_services_are_released()
    {
        var space = await NewSpaceAsync("plain", 0);
        await MustAsync($"attr set sys.workflow.closew.default=bash:missing {space.Directory}");
        await MustAsync("space config default space.wfe.interval=1");
        await SetAsync("space config default space.wfe=", "on", "off");
        await Instance.WriteRowAsync(DeletionRows.RolledBack, "1");
        await SaysAsync("service=workflow state=paused", "service ls -m");

        await space.PutAsync("f");
        await SaysAsync("service=workflow state=paused queued=1 ", "service ls -m");
        await Eventually.Stays(
            async () => (await MustAsync("service ls -m")).Contains("service=workflow state=paused queued=1 "),
            TimeSpan.FromSeconds(2),
            "the event has run"
        );

        await MustAsync("service release");
        await SaysAsync($"service=workflow state=idle queued=0 .*closew of {space.PathOf("f")}", "service ls -m");
    }

    [Fact]
    public async Task A_clock_jump_on_any_node_pauses_expiry_until_services_are_released()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.PutAsync("f");
        var jumped = new ClockRecord("other", "boot", 0, 0) { Jump = 86_400 };
        await Instance.WriteRowAsync(DeletionRows.ClockKey("host", "other"), DeletionRows.Encode(jumped));
        await SaysAsync("WARNING: nothing expires, because the clock of other has jumped 86400 s forward", "health");
        await SaysAsync("service=recycle state=paused", "service ls -m");

        await MustAsync($"attr set sys.lru.expire.match=*:0s {space.Directory}");
        await SetAsync("space config default space.lru.interval=", "1", "3600");
        await SetAsync("space config default space.lru=", "on", "off");
        await SaysAsync("(?s)service=lru state=paused.*service=tracker state=paused", "service ls -m");
        await space.VerifyContentsAsync();

        await MustAsync("service release");
        await Eventually.Is(() => MustAsync($"ls {space.Directory}"), names => names == "", "the file expires");
        await SaysAsync(Healthy, "health");
    }
}
