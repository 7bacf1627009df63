using Akka.Actor;
using Akka.Configuration;
using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Fst.FstProtocol;
using static Eos.Tests.Unit.UplinkTests;

namespace Eos.Tests.Cluster;

/// <summary>Tests how a view tracks a node that reports only changes.</summary>
public sealed class LinkedViewTests : ActorTest
{
    private static readonly TimeSpan OfflineAfter = TimeSpan.FromMinutes(1);

    private readonly StoppedClock _clock = new();
    private readonly IActorRef _views;

    public LinkedViewTests()
        : base(Config.Empty)
    {
        _views = Sys.ActorOf(ViewActor.Props(new ViewSettings(OfflineAfter, OfflineAfter), _clock, ActorRefs.Nobody));
        Report("first", ReportOf(1, 1), ReportOf(2, 1));
    }

    [Fact]
    public async Task Unchanged_filesystems_stay_online_while_their_node_keeps_reporting()
    {
        _views.Tell(new ViewProtocol.LinkReported("first", TestActor, [], [new FsId(2)]));
        Assert.Equal([1u, 2u], await OnlineAsync());
        _clock.Advance(2 * OfflineAfter);
        Assert.Empty(await OnlineAsync());

        Report("first");

        Assert.Equal([1u], await OnlineAsync());
    }

    [Fact]
    public async Task A_filesystem_whose_port_refused_a_connection_is_online_again_after_the_next_report()
    {
        _views.Tell(new ViewProtocol.PortsRefuse([new FsId(1)]));
        Assert.Equal([2u], await OnlineAsync());

        Report("first");

        Assert.Equal([1u, 2u], await OnlineAsync());
    }

    [Fact]
    public async Task A_lost_node_recovers_with_unchanged_reports_and_the_loss_of_an_earlier_run_is_ignored()
    {
        _views.Tell(new ViewProtocol.LinkLost("first"));
        Assert.Empty(await OnlineAsync());
        Report("first", ReportOf(1, 1), ReportOf(2, 1));
        Assert.Equal([1u, 2u], await OnlineAsync());

        Report("second", ReportOf(1, 1) with { Incarnation = 2 });
        Report("first", ReportOf(1, 2));
        _views.Tell(new ViewProtocol.LinkLost("first"));

        Assert.Equal([1u], await OnlineAsync());
    }

    private void Report(string run, params FsReport[] changed) =>
        _views.Tell(new ViewProtocol.LinkReported(run, TestActor, [.. changed], []));

    private async Task<List<uint>> OnlineAsync()
    {
        var view = (await _views.Ask<ViewProtocol.Published>(new ViewProtocol.Subscribe(), Eventually.Timeout)).View;
        var all = ViewRules.Filesystems(view, _clock.Now, OfflineAfter);
        return [.. all.Where(fs => fs.Active == Activity.Online).Select(fs => fs.Id.Value)];
    }
}
