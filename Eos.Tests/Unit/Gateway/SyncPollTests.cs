using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Gateway;

public sealed class SyncPollTests
{
    private const string Home = $"{Homes}/ann";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly LabInMemory _lab = new();

    public SyncPollTests()
    {
        Eos.HasRoster = true;
        _lab.Mkdir(Ann, $"{Home}/a");
        _lab.Mkdir(Ann, $"{Home}/a/b");
        _lab.Put(Ann, $"{Home}/a/f");
        _lab.Run(Ann, $"share add {Home}/a/b --with=lab");
        _lab.Run(Ann, $"share add {Home}/a/f --with=lab");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(3)]
    [InlineData(8)]
    public void A_poll_after_that_of_a_teammate_queries_only_the_home(int seconds)
    {
        _lab.Run(Root, "team join lab cem");
        var gap = TimeSpan.FromSeconds(seconds);
        var reads = 0;
        for (var round = 0; round < 3; round++)
        {
            Wait(Interval - gap);
            Poll(Bob);
            Wait(gap);
            Eos.SentMessages.Clear();
            reads = Eos.IndexReads;
            Poll(Cem);
        }

        var queried = Eos.SentMessages.Select(message => message.Directory.Value).ToList();
        var home = Assert.IsType<Status>(Eos.Do(head => new Stat(head, $"{Homes}/cem"))).Entry.Id;
        Assert.Equal(reads, Eos.IndexReads);
        Assert.Equal([home], queried);
    }

    [Fact]
    public void After_the_TTL_a_poll_returns_the_tag_of_the_listing_whatever_has_changed() => Seeds.ForAll(5, random =>
        {
            var test = new SyncPollTests();
            var (lab, eos) = (test._lab, test.Eos);
            var (top, child, mode, isMember) = ("a", "b", "755", true);
            Action[] changes =
            [
                () => lab.Put(Bob, $"{Homes}/bob/f"),
                () => lab.Put(Ann, $"{Lab}/f"),
                () => lab.Put(Root, $"{Home}/{top}/{child}/g"),
                () => lab.Put(Root, $"{Home}/{top}/f"),
                () => Move($"{Home}/{top}/{child}", $"{Home}/{top}/{child = $"b{random.Next()}"}"),
                () => Move($"{Home}/{top}", $"{Home}/{top = $"a{random.Next()}"}"),
                () => lab.Chmod($"{Home}/{top}", mode = mode == "755" ? "000" : "755"),
                () => lab.Run(Root, (isMember = !isMember) ? "team join lab bob" : "team leave lab bob"),
                () => lab.Run(Root, $"recycle restore {lab.Remove(Root, $"{Home}/{top}/{child}")}"),
                () =>
                {
                    Move($"{Home}/{top}/{child}", $"{Home}/{top}/old{random.Next()}");
                    lab.Mkdir(Root, $"{Home}/{top}/{child}", "777");
                    lab.Try(Ann, $"share add {Home}/{top}/{child} --with=lab");
                },
            ];

            for (var step = 0; step < 30; step++)
            {
                changes[random.Next(changes.Length)]();
                eos.Settle();
                test.Wait(TimeSpan.FromSeconds(random.Next(20)));
                test.Poll(Bob);
                changes[random.Next(changes.Length)]();
                eos.Settle();
                test.Wait(PollCache.TimeToLive);

                Assert.Equal(test.List(Bob).TagOf(""), test.Poll(Bob));
            }

            void Move(string from, string to) => eos.Must(head => new Rename(head, from, to, false));
        });

    [Fact]
    public void A_poll_notices_that_two_shared_folders_have_swapped_their_names()
    {
        _lab.Mkdir(Ann, $"{Home}/a/c");
        _lab.Run(Ann, $"share add {Home}/a/c --with=lab");
        Eos.Settle();
        Wait(Interval);
        Poll(Bob);

        foreach (var (from, to) in new[] { ("b", "t"), ("c", "b"), ("t", "c") })
            Eos.Must(head => new Rename(head, $"{Home}/a/{from}", $"{Home}/a/{to}", false), Ann);
        Eos.Settle();
        Wait(Interval);

        Assert.Equal(List(Bob).TagOf(""), Poll(Bob));
    }

    [Fact]
    public void What_a_poll_has_cached_reaches_no_other_request()
    {
        Wait(Interval);
        var before = Poll(Bob);
        Eos.Must(head => new Rename(head, $"{Home}/a/b", $"{Home}/a/c", false), Ann);

        Assert.Equal(before, Poll(Bob));
        Assert.Equal(["c", "f"], List(Bob).ChildrenOf("/shared/ann"));
        Assert.Equal(Errno.NoEntry, Eos.Refusal(head => new MakeDirectory(head, $"{Home}/a/b/d", false, null), Ann));
    }

    [Fact]
    public void A_poll_does_not_fail_for_an_error_that_is_over()
    {
        _lab.Chmod($"{Homes}/bob", "000");
        Assert.IsType<Refused>(Ask(Bob, "share top --poll"));

        _lab.Chmod($"{Homes}/bob", "700");
        Eos.Settle();

        Assert.Equal(List(Bob).TagOf(""), Poll(Bob));
    }

    private void Wait(TimeSpan time)
    {
        Eos.Now += time;
        Eos.AddFilesystem(1);
    }

    private IFinal Ask(uint uid, string command)
    {
        var head = Eos.Head(uid);
        return Eos.Do(Request(head with { Claim = head.Claim with { IsSyncClient = true } }, command));
    }

    private string Poll(uint uid) => TopFolder.Of(Assert.IsType<Report>(Ask(uid, "share top --poll"))).TagOf("");

    private TopFolder List(uint uid) => TopFolder.Of(Assert.IsType<Report>(Ask(uid, "share top")));
}
