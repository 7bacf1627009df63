using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests access rules: how they are evaluated, set and listed, and how a stalled client behaves.</summary>
public sealed class AccessTests
{
    private static readonly UserBook Users = UserBook.Parse("ann:x:1001:100::/:\n", "users:x:100:\n");

    private static AccessVerdict? Evaluate(
        uint uid,
        string host,
        bool isWrite,
        (double, double) rates,
        int running,
        params (string Key, string Value)[] rows
    )
    {
        var instance = rows.Aggregate(InstanceState.Empty, (state, row) =>
            state.With(AccessBook.Section, row.Key, row.Value)
        );
        var who = new VirtualIdentity(new Caller(uid, 100), "x", host, Proof.ClusterKey);
        return AccessJudge.Judge(
            AccessBook.Parse(instance),
            new AccessQuestion(who, "Stat", isWrite, running, running, rates, Users, 0)
        );
    }

    private static AccessVerdict? Evaluate(uint uid, params (string, string)[] rows) =>
        Evaluate(uid, "h.example.org", false, default, 1, rows);

    private static double Pause(AccessVerdict? verdict) =>
        Assert.IsType<AccessVerdict.Stall>(verdict).Pause.TotalSeconds;

    [Theory]
    [InlineData("ban:user:1001")]
    [InlineData("ban:group:100")]
    [InlineData("ban:host:h.example.org")]
    [InlineData("ban:domain:example.org")]
    public void Banned_callers_are_stalled_for_five_minutes_and_root_is_exempt(string key)
    {
        Assert.Equal(300, Pause(Evaluate(1001, (key, "true"))));
        Assert.Null(Evaluate(0, (key, "true")));
    }

    [Fact]
    public void Stalls_apply_to_all_requests_or_only_to_reads_or_writes()
    {
        Assert.Equal(7, Pause(Evaluate(1001, ("stall:*", "7"))));
        Assert.Equal(8, Pause(Evaluate(1001, ("stall:r:*", "8"))));
        Assert.Null(Evaluate(1001, ("stall:w:*", "8")));
        Assert.Equal(8, Pause(Evaluate(1001, "h", true, default, 1, ("stall:w:*", "8"))));
    }

    [Fact]
    public void Host_patterns_select_which_hosts_are_stalled()
    {
        Assert.Null(Evaluate(1001, ("stall:*", "7"), ("stallhosts:nostall:h.*", "true")));
        Assert.Null(Evaluate(1001, ("stall:*", "7"), ("stallhosts:stall:other*", "true")));
        Assert.Equal(7, Pause(Evaluate(1001, ("stall:*", "7"), ("stallhosts:stall:*.example.org", "true"))));
        Assert.Null(Evaluate(1001, ("stall:*", "7"), ("stallhosts:nostall:h.example.org", "true")));
        Assert.Equal(7, Pause(Evaluate(1001, ("stall:*", "7"), ("stallhosts:nostall:h.example", "true"))));
    }

    [Fact]
    public void Requests_over_a_concurrency_or_rate_limit_are_stalled()
    {
        Assert.Null(
            Evaluate(1001, "h", false, (10, 10), 5, ("limit:threads:ann", "5"), ("limit:rate:user:ann:Stat", "10"))
        );
        Assert.Equal(5, Pause(Evaluate(1001, "h", false, default, 6, ("limit:threads:ann", "5"))));
        Assert.Equal(5, Pause(Evaluate(1001, "h", false, default, 6, ("limit:threads:max", "5"))));
        Assert.Equal(0.2, Pause(Evaluate(1001, "h", false, (12, 0), 1, ("limit:rate:user:*:Stat", "10"))), 3);
        Assert.Equal(5, Pause(Evaluate(1001, "h", false, (0, 14), 1, ("limit:rate:group:users:Stat", "10"))));
        Assert.Null(Evaluate(1001, "h", false, (12, 12), 1, ("limit:rate:user:*:Ls", "10")));
    }

    [Fact]
    public void Redirect_rules_apply_to_all_requests_to_writes_or_to_specific_errnos()
    {
        Assert.Equal(
            new AccessRedirect("far", 1094, TimeSpan.Zero),
            Assert.IsType<AccessVerdict.Away>(Evaluate(1001, ("redirect:*", "far"))).To
        );
        Assert.Equal(
            1234,
            Assert
                .IsType<AccessVerdict.Away>(Evaluate(1001, "h", true, default, 1, ("redirect:w:*", "far:1234:5")))
                .To.Port
        );
        Assert.Null(Evaluate(1001, ("redirect:w:*", "far")));
        Assert.Null(Evaluate(0, ("redirect:*", "far")));

        var book = AccessBook.Parse(InstanceState.Empty.With(AccessBook.Section, "redirect:ENOENT:*", "master:1094"));
        var who = new VirtualIdentity(new Caller(1001, 100), "x", "h", Proof.ClusterKey);
        Assert.Equal("master", AccessJudge.After(book, who, Errno.NoEntry)!.Host);
        Assert.Null(AccessJudge.After(book, who, Errno.NotPermitted));
        Assert.Null(AccessJudge.After(book, who with { Caller = Caller.Root }, Errno.NoEntry));
    }

    /// <summary>Ann is uid 1001, gid 100, on h.example.org. Bob is uid 1002, gid 200, on g.other.org.</summary>
    [Theory]
    [InlineData("", "ann bob")]
    [InlineData("user:1001", "ann")]
    [InlineData("group:100", "ann")]
    [InlineData("host:h.example.org", "ann")]
    [InlineData("domain:example.org", "ann")]
    [InlineData("domain:-", "ann bob")]
    [InlineData("user:1001 user:1002", "ann bob")]
    [InlineData("user:1001 group:200", "ann bob")]
    [InlineData("group:100 host:g.other.org", "ann bob")]
    [InlineData("user:1001 domain:-", "ann")]
    [InlineData("group:100 domain:-", "ann")]
    [InlineData("host:h.example.org domain:-", "ann")]
    [InlineData("user:1001 domain:example.org", "ann")]
    [InlineData("user:1001 domain:other.org", "")]
    [InlineData("user:1002 domain:example.org", "")]
    [InlineData("user:1001 user:1002 domain:example.org", "ann")]
    [InlineData("user:1001 domain:- domain:other.org", "ann bob")]
    [InlineData("domain:- domain:other.org", "bob")]
    [InlineData("domain:ann@example.org", "ann")]
    [InlineData("domain:1001@other.org", "")]
    [InlineData("user:1002 domain:ann@example.org", "ann bob")]
    [InlineData("user:1002 domain:- domain:1001@example.org", "ann bob")]
    [InlineData("token:v", "ann bob")]
    [InlineData("user:1001 token:v", "ann")]
    public void An_allow_list_admits_only_its_members_and_a_domain_does_not_override_a_user_list(
        string allowed,
        string letIn
    )
    {
        (string, string)[] rows =
        [
            .. allowed.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => ($"allow:{name}", "true")),
        ];
        var ann = Verdict(1001, 100, "h.example.org", null, rows);
        var bob = Verdict(1002, 200, "g.other.org", null, rows);
        Assert.Equal(
            letIn,
            string.Join(' ', new[] { ann is null ? "ann" : "", bob is null ? "bob" : "" }.Where(n => n.Length > 0))
        );
        foreach (var no in new[] { ann, bob }.OfType<AccessVerdict>())
            Assert.Equal(Errno.AccessDenied, Assert.IsType<AccessVerdict.No>(no).Why.Why);
        Assert.Null(Verdict(0, 0, "elsewhere", null, rows));
    }

    [Theory]
    [InlineData("ban:user:1001")]
    [InlineData("ban:group:100")]
    [InlineData("ban:host:h.example.org")]
    [InlineData("ban:domain:example.org")]
    [InlineData("ban:domain:ann@example.org")]
    public void The_allow_list_is_checked_first_then_bans_then_stalls_then_redirects(string ban)
    {
        foreach (
            var allow in new[]
            {
                "allow:user:1001",
                "allow:group:100",
                "allow:host:h.example.org",
                "allow:domain:example.org",
                "allow:domain:-",
            }
        )
            Assert.Equal(300, Pause(Verdict(1001, 100, "h.example.org", null, (ban, "true"), (allow, "true"))));
        Assert.IsType<AccessVerdict.No>(
            Verdict(
                1001,
                100,
                "h.example.org",
                null,
                (ban, "true"),
                ("allow:user:7", "true"),
                ("stall:*", "9"),
                ("redirect:*", "far")
            )
        );
        Assert.Equal(
            300,
            Pause(Verdict(1001, 100, "h.example.org", null, (ban, "true"), ("stall:*", "9"), ("redirect:*", "far")))
        );
        Assert.Equal(
            9,
            Pause(Verdict(1002, 200, "g.other.org", null, (ban, "true"), ("stall:*", "9"), ("redirect:*", "far")))
        );
        Assert.IsType<AccessVerdict.Away>(
            Verdict(1002, 200, "g.other.org", null, (ban, "true"), ("redirect:*", "far"))
        );
    }

    [Fact]
    public void Token_bans_and_allow_lists_apply_regardless_of_the_mapped_identity()
    {
        Assert.Equal(300, Pause(Verdict(0, 0, "h", "v", ("ban:token:v", "true"))));
        Assert.Null(Verdict(0, 0, "h", "v", ("ban:token:w", "true")));
        Assert.Null(Verdict(1001, 100, "h", "v", ("allow:token:v", "true")));
        Assert.IsType<AccessVerdict.No>(Verdict(1001, 100, "h", "w", ("allow:token:v", "true")));
    }

    private static AccessVerdict? Verdict(
        uint uid,
        uint gid,
        string host,
        string? voucher,
        params (string Key, string Value)[] rows
    )
    {
        var instance = rows.Aggregate(InstanceState.Empty, (state, row) =>
            state.With(AccessBook.Section, row.Key, row.Value)
        );
        var grant = voucher is null ? null : new TokenGrant("r", ["/"], true);
        var token = voucher is null
            ? null
            : new EosToken("r", Instant.Epoch, "", "", 1, ["/"], true, [], voucher, "root");
        var who = new VirtualIdentity(new Caller(uid, gid) { Token = grant }, "x", host, Proof.ClusterKey)
        {
            Token = token,
        };
        return AccessJudge.Judge(
            AccessBook.Parse(instance),
            new AccessQuestion(who, "Stat", false, 1, 1, default, Users, 0)
        );
    }

    [Fact]
    public void Rates_are_averaged_over_the_last_five_seconds()
    {
        var watch = new RateWatch();
        for (var i = 0; i < 9; i++)
            watch.Count(1, 2, "Stat", 100);
        Assert.Equal(2.0, watch.Count(1, 2, "Stat", 104).User);
        Assert.Equal(0.4, watch.Count(1, 2, "Stat", 105).User, 6);
        Assert.Equal(0.6, watch.Count(7, 2, "Stat", 105).Group, 6);
    }

    [Fact]
    public void Rules_can_be_set_listed_and_removed()
    {
        var eos = new NamespaceInMemory();
        foreach (
            var line in new[]
            {
                "ban user 1001",
                "set redirect far:1094 w",
                "set stall 7",
                "set limit 100 rate:user:*:Stat",
                "stallhosts add nostall h*",
                "allow domain -",
            }
        )
            Assert.IsType<Report>(Run(eos, line));
        var shown = string.Join('\n', Assert.IsType<Report>(Run(eos, "ls")).Lines);
        foreach (
            var part in new[]
            {
                "# Banned Users",
                "[ 01 ] 1001",
                "# Allowed Domains",
                "w:* => far:1094",
                "* => 7",
                "rate:user:*:Stat => 100",
                "no-stall black list",
            }
        )
            Assert.Contains(part, shown);
        foreach (
            var line in new[]
            {
                "unban user 1001",
                "rm redirect w",
                "rm stall",
                "rm limit rate:user:*:Stat",
                "stallhosts remove nostall h*",
                "unallow domain -",
            }
        )
            Assert.IsType<Report>(Run(eos, line));
        Assert.Empty(Assert.IsType<Report>(Run(eos, "ls")).Lines);
        foreach (var line in new[] { "unban user 1001", "rm stall" })
            Assert.Equal(Errno.NoEntry, Assert.IsType<Refused>(Run(eos, line)).Why);
        foreach (
            var line in new[]
            {
                "ban nobody x",
                "set redirect far:x",
                "set redirect far:1094:0:0",
                "set stall 0",
                "set limit 5 nonsense",
                "set stall 5 ENOWHERE",
            }
        )
            Assert.Equal(Errno.Invalid, Assert.IsType<Refused>(Run(eos, line)).Why);
    }

    [Fact]
    public async Task A_stalled_client_retries_with_the_same_operation_id()
    {
        var link = new StallingLink();
        await using var client = new EosClient(link, Claim.Nobody);
        Assert.Equal("done", Assert.Single((await client.AdministerAsync("whoami", "", [])).Lines));
        Assert.Equal(3, link.Asked.Count);
        Assert.Single(link.Asked.Distinct());
    }

    private static IFinal Run(NamespaceInMemory eos, string line) =>
        line.Split(' ') is var args
            ? eos.Do(h => new Administer(
                h,
                "access",
                args[0],
                [.. args[1..]],
                System.Collections.Immutable.ImmutableSortedDictionary<string, string>.Empty
            ))
            : throw new ArgumentException(line);

    /// <summary>Stalls the first two requests.</summary>
    private sealed class StallingLink : IGatewayLink
    {
        public List<OpId> Asked { get; } = [];

        public TransferSettings Transfer =>
            ClientSettings.From(new Settings(Settings.Reference, "eos.client")).Transfer;

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
        )
        {
            Asked.Add(request.Head.Op);
            await Task.Yield();
            yield return Asked.Count < 3
                ? new Stalled(request.Head.Op, TimeSpan.FromMilliseconds(1), "wait")
                : new Report(request.Head.Op, [], ["done"]);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
