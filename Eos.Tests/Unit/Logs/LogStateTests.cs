using Eos.Kernel;
using Eos.Logs;

namespace Eos.Tests.Unit.Logs;

public class LogStateTests
{
    [Fact]
    public void The_oldest_lines_are_dropped_when_the_log_is_full()
    {
        var log = Enumerable
            .Range(0, 10)
            .Aggregate(LogState.Create(Severity.Info), (l, i) => l.Add(Line(i, Severity.Info), 3));
        Assert.Equal(["7", "8", "9"], Texts(log, Severity.Debug, ""));
        Assert.Empty(Texts(LogState.Create(Severity.Info).Add(Line(1, Severity.Error), 0), Severity.Debug, ""));
    }

    [Fact]
    public void Lines_are_filtered_by_time_severity_and_text_and_limited_to_the_newest()
    {
        var log = LogState
            .Create(Severity.Info)
            .Add(Line(1, Severity.Info), 9)
            .Add(Line(2, Severity.Error), 9)
            .Add(Line(3, Severity.Warning), 9);
        Assert.Equal(["2", "3"], Texts(log, Severity.Notice, ""));
        Assert.Equal(["2"], Texts(log, Severity.Error, "USER/X"));
        Assert.Empty(Texts(log, Severity.Error, "y"));
        Assert.Equal("3", Assert.Single(log.Find(Line(3, Severity.Info).At, Severity.Debug, "", 1000)).Text);
        Assert.Equal("3", Assert.Single(log.Find(Instant.Epoch, Severity.Debug, "", 20)).Text);
    }

    [Fact]
    public void Lines_from_ignored_sources_are_not_kept() =>
        Assert.Empty(
            Texts(
                (LogState.Create(Severity.Info) with { Ignored = ["user/X"] }).Add(Line(1, Severity.Error), 9),
                Severity.Debug,
                ""
            )
        );

    [Theory]
    [InlineData("*", true)]
    [InlineData("here:1", true)]
    [InlineData("node1", true)]
    [InlineData("/eos/here:1/fst", true)]
    [InlineData("/eos/*/fst", true)]
    [InlineData("/eos/*/mgm", false)]
    [InlineData("here:2", false)]
    [InlineData(".", false)]
    public void A_node_is_matched_by_wildcard_address_name_or_queue_path(string wanted, bool isMeant) =>
        Assert.Equal(
            isMeant,
            LogRules.IsMeant(wanted, "here:1", "node1", new HashSet<string> { "fst" }, isHere: false)
        );

    [Theory]
    [InlineData(
        "akka://eos/system/endpointManager/reliableEndpointWriter-akka.tcp%3A%2F%2Feos-client%40client-01a2%3A1-1/endpointWriter",
        "Disassociated",
        true
    )]
    [InlineData(
        "remoting (akka://eos)",
        "Tried to associate with unreachable remote address [akka.tcp://eos-client@client-01a2:1]",
        true
    )]
    [InlineData(
        "remoting (akka://eos)",
        "Tried to associate with unreachable remote address [akka.tcp://eos@host2:2552]",
        false
    )]
    [InlineData("akka://eos/system/sharding/dir/7", "dir: Lease of shardId [7] released.", true)]
    [InlineData(
        "remoting",
        "Quarantined address [akka.tcp://eos@b:1] is still unreachable. Keeping it quarantined.",
        true
    )]
    [InlineData("endpointManager", "Removing receive buffers for [akka.tcp://eos@a:1]->[akka.tcp://eos@b:1]", true)]
    [InlineData("akka://eos/user/fst-1", "a client has left", false)]
    public void Client_disconnects_are_treated_as_noise_but_unreachable_nodes_are_not(
        string source,
        string text,
        bool isNoise
    ) => Assert.Equal(isNoise, LogRules.IsNoise(source, text));

    private static LogLine Line(int number, Severity severity) =>
        new(Instant.Epoch + TimeSpan.FromSeconds(number), severity, "akka://eos/user/x", $"{number}");

    private static string[] Texts(LogState log, Severity least, string arg) =>
        [.. log.Find(Instant.Epoch, least, arg, 1000).Select(l => l.Text)];
}
