using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Nodes with a damaged file in their metadata store.</summary>
public sealed class MemberRepairTests
{
    private const string Directory = "/eos/dev/closed";
    private const string Rule = "u:4004:rwx";

    [Fact]
    public async Task Damaged_members_repair_themselves_and_never_return_a_corrupt_ACL()
    {
        string[] settings =
        [
            "eos.raft.keep-entries=5",
            "eos.qdb.state.keep.interval=300ms",
            "eos.qdb.state.scrub-interval=300ms",
            "eos.qdb.state.checkpoint-after=64KiB",
            .. RelaxedRaftTimeouts.Settings,
        ];
        await using var nodes = await EosNodes.StartedAsync(3, [.. settings.SelectMany(one => new[] { "--set", one })]);
        Assert.Equal(0, (await nodes.CliAsync("mkdir", Directory)).Code);
        Assert.Equal(0, (await nodes.CliAsync("attr", "set", $"sys.acl={Rule}", Directory)).Code);
        await LeadsWithTheRuleAsync(0);

        // Damage the running leader's state. Its log is trimmed, so it needs a snapshot.
        var state = Path.Combine(nodes[0].Data, "qdb/main/state.db");
        await Eventually.True(() => FileDamage.FlipText(state, Rule) > 0, "the rule is in the file");
        Assert.NotEqual(0, FileDamage.FlipText(state, "eos/main")); // A newer page may replace the page with the rule.
        await Eventually.True(() => File.Exists(state + ".damaged"), "the damage is found");
        await LeadsWithTheRuleAsync(0);
        Assert.Contains("rebuilds its state", nodes[0].LastLines(1000), StringComparison.Ordinal);

        // Damage the log of a stopped follower.
        await nodes[1].StopAsync();
        var log = Path.Combine(nodes[1].Data, "qdb/main/log.db");
        FileDamage.FlipBit(log, 0);
        await nodes.StartAsync(1);
        await LeadsWithTheRuleAsync(1);
        Assert.True(File.Exists(Path.Combine(nodes[1].Data, "qdb/main.damaged/log.db")));

        async Task LeadsWithTheRuleAsync(int node)
        {
            await Eventually.Is(
                () => nodes.CliAsync("qdb", "lead", nodes[node].Name),
                outcome => outcome.Code == 0,
                $"{nodes[node].Name} leads"
            );
            await Eventually.Is(() => nodes.CliAsync("ns", "cache", "drop"), outcome => outcome.Code == 0, "no cache");
            var rule = await nodes.CliAsync("attr", "get", "sys.acl", Directory);
            Assert.Contains(Rule, rule.Output, StringComparison.Ordinal);
        }
    }
}
