using Akka.Event;
using Eos.Kernel;
using Eos.Logs;
using Eos.Tests.Support;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Cluster;

/// <summary>Tests the <c>debug</c> and <c>rtlog</c> commands through the gateway of an in-process node.</summary>
public sealed class LogTests : ActorTest
{
    private readonly EosInProcess _eos;

    public LogTests()
        : base("akka { loglevel = DEBUG, loggers = [\"Eos.Logs.NodeLogger, Eos.Actors\"] }\neos.log.level = WARNING")
    {
        _eos = new EosInProcess(Sys, SystemClock.Instance, TestActor);
        Sys.ActorOf(
            LogActor.Props(
                "here:1",
                "node1",
                new HashSet<string>(),
                LogSettings.From(new Settings(Settings.Reference, "eos.log")),
                SystemClock.Instance
            ),
            LogProtocol.Name
        );
    }

    [Fact]
    public async Task The_log_level_changes_at_run_time_and_rtlog_returns_the_lines_logged_afterwards()
    {
        Assert.Equal(["/eos/here:1 node1 := warning"], await Lines("debug", "get", "*"));
        Sys.Log.Info("a whisper before");
        Assert.Equal(["success: log level is now debug on node1"], await Lines("debug", "set", "debug", "node1"));
        Sys.Log.Info("a whisper after");
        await Eventually.Is(
            () => Lines("rtlog", "", "*", "600", "info", "whisper"),
            lines => lines.Length == 1 && lines[0].EndsWith("a whisper after", StringComparison.Ordinal),
            "the line"
        );
        Assert.Empty(await Lines("rtlog", "", ".", "600", "crit"));
    }

    [Fact]
    public async Task Invalid_arguments_and_unknown_nodes_are_rejected()
    {
        Assert.Equal(Errno.Invalid, (await Assert.ThrowsAsync<EosException>(() => Lines("debug", "set", "loud"))).Why);
        Assert.Equal(
            Errno.NoEntry,
            (await Assert.ThrowsAsync<EosException>(() => Lines("debug", "set", "err", "there:2"))).Why
        );
        Assert.Equal(Errno.Invalid, (await Assert.ThrowsAsync<EosException>(() => Lines("rtlog", "", "*", "x"))).Why);
    }

    private async Task<string[]> Lines(string noun, string verb, params string[] args) =>
        [.. (await _eos.Client.AdministerAsync(noun, verb, args)).Lines];
}
