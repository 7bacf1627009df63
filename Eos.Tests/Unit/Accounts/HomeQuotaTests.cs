using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Accounts.Lab;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests the one limit for a home and its user's buckets, and the reports of the space left.</summary>
public sealed class HomeQuotaTests
{
    private const string Bucket = "/eos/dev/s3/photos";

    private readonly Lab _lab = new();

    public HomeQuotaTests()
    {
        _lab.Eos.Must(h => new MakeDirectory(h, "/eos/dev/s3", false, 0x1ff));
        _lab.Eos.Must(h => new MakeDirectory(h, Bucket, false, 0x1ff), Ann);
    }

    [Fact]
    public void Writes_in_the_home_and_in_buckets_stop_at_their_common_limit() => Seeds.ForAll(5, random =>
        {
            var test = new HomeQuotaTests();
            var used = 0ul;
            for (var i = 0; i < 15; i++)
            {
                var size = (ulong)random.Next(1, 30);
                var error = test.Put($"{(random.Next(2) == 0 ? Home : Bucket)}/f{i}", size);
                Assert.Equal(used + size < 100, error is null);
                used += error is null ? size : 0;
                Assert.Equal(100 - used, test.RoomOf(Home).Writable);
                Assert.Equal(100 - used, test.RoomOf(Bucket).Writable);
            }
        });

    [Fact]
    public void A_full_home_is_reported_with_its_usage_and_limit()
    {
        Assert.Null(Put($"{Home}/f", 50));
        Assert.Null(Put($"{Bucket}/f", 30));

        var error = Put($"{Bucket}/g", 40);

        Assert.Equal(Errno.QuotaExceeded, error?.Why);
        Assert.Contains(
            "the home of ann is full: 80 B of 100 B used (30 B in buckets), and this file needs 40 B",
            error!.Text
        );
        Assert.Contains("the directory of team physics is full: 0 B of 500 B used", Put($"{Lab.Team}/f", 600)!.Text);
    }

    [Fact]
    public void The_list_of_quotas_includes_buckets_only_on_request()
    {
        Assert.Null(Put($"{Home}/f", 50));
        Assert.Null(Put($"{Bucket}/f", 30));

        var charged = _lab.Must(0, $"quota ls {Home}", "g=99", "charged=").Records.Single();
        var plain = _lab.Must(0, $"quota ls {Home}", "g=99").Records.Single();

        Assert.Equal(("80", "2", "30"), (charged["usedbytes"], charged["usedfiles"], charged["buckets"]));
        Assert.Equal(("50", "1", null), (plain["usedbytes"], plain["usedfiles"], plain["buckets"]));
    }

    [Fact]
    public void Files_in_buckets_count_against_the_file_limit()
    {
        _lab.Must(0, "quota set", "g=99", "i=3", $"p={Home}");
        Assert.Null(Put($"{Home}/f", 1));
        Assert.Null(Put($"{Bucket}/f", 1));

        Assert.Contains("the home of ann is full: 2 of 3 files used", Put($"{Bucket}/g", 1)!.Text);
    }

    [Fact]
    public void An_object_can_be_replaced_at_the_limit()
    {
        Assert.Null(Put($"{Bucket}/f", 90));
        Assert.Null(Put($"{Bucket}/f", 95));
    }

    [Fact]
    public void Files_of_others_and_buckets_with_their_own_quota_are_not_charged_to_the_home()
    {
        Assert.Null(Put($"{Bucket}/of-bob", 60, Bob));
        Assert.Equal(100ul, RoomOf(Home).Writable);

        _lab.Must(0, "quota set", "g=99", "v=300", $"p={Bucket}", "enforce=");
        Assert.Null(Put($"{Bucket}/f", 200));
        Assert.Equal(100ul, RoomOf(Home).Writable);
    }

    [Fact]
    public void Buckets_of_an_existing_user_count_only_after_the_command()
    {
        _lab.Must(0, "quota buckets off");
        Assert.DoesNotContain("CountsBuckets", _lab.Eos.Instance.State[AccountTable.UserSection, $"{Ann}"]);
        Assert.Null(Put($"{Bucket}/f", 200));
        Assert.Null(Put($"{Home}/f", 10));
        Assert.Equal(Errno.NotPermitted, _lab.Eos.Refusal(_ => _lab.Request(Ann, "quota buckets on")));
        Assert.Equal(Errno.NoEntry, _lab.Eos.Refusal(_ => _lab.Request(0, "quota buckets on cem")));

        _lab.Must(0, "quota buckets on ann");

        Assert.NotNull(Put($"{Home}/g", 1));
        Assert.Null(Put($"{Bucket}/of-bob", 200, Bob));
    }

    [Fact]
    public void Buckets_are_counted_for_more_users_than_fit_into_one_change()
    {
        var instance = _lab.Eos.Instance;
        var revision = Enumerable
            .Range(80_000, Admin.QuotaVerbs.MaxUsersPerChange + 1)
            .Select(id => new Account($"user{id}", (uint)id, (uint)id))
            .Aggregate(Instance.Revision.None, AccountTable.Store);
        instance.Answer(new Instance.InstanceProtocol.Change(_lab.Eos.HeadOfAnother().Op, _ => revision), _lab.Eos.Now);
        var version = instance.State.Version;

        _lab.Must(0, "quota buckets on");

        Assert.All(AccountTable.Of(instance.State).Users, user => Assert.True(user.CountsBuckets));
        Assert.Equal(version + 2, instance.State.Version);
    }

    [Fact]
    public async Task Quota_left_prints_two_lines_and_lists_teams_on_request()
    {
        Assert.Null(Put($"{Home}/f", 20));
        Assert.Null(Put($"{Bucket}/f", 30));

        Assert.Equal(
            $"50 B left in {Home}\n50 B of 100 B used (30 B in buckets); files: 2 of 1000000\n",
            (await _lab.RunAsync(Ann, "quota left")).Output
        );
        Assert.Equal(
            [("ann", "50"), ("physics", "500")],
            _lab.Must(Ann, "quota left", "teams=").Records.Select(one => (one["name"], one["left"]))
        );
    }

    [Fact]
    public void The_space_left_is_bounded_by_the_disks_and_hidden_from_outsiders()
    {
        _lab.Must(0, "quota set", "g=99", "v=1G", $"p={Home}");

        Assert.Equal(1000ul, RoomOf(Home).Writable);
        Assert.Equal(Errno.AccessDenied, _lab.Eos.Refusal(h => new MountProtocol.AskRoom(h, Home), Bob));
        Assert.Equal(Errno.AccessDenied, _lab.Eos.Refusal(_ => _lab.Request(Bob, $"quota left {Home}")));
    }

    [Theory]
    [InlineData(Home, "the home of ann")]
    [InlineData(Lab.Team, "the directory of team physics")]
    public void The_recipient_of_a_share_does_not_see_the_quota_that_limits_him(string top, string name)
    {
        _lab.Must(0, "user add cem");
        var cem = AccountTable.Of(_lab.Eos.Instance.State).User("cem")!.Uid;
        var shared = $"{top}/shared";
        _lab.Eos.Must(h => new MakeDirectory(h, shared, false, null), Ann);
        _lab.Must(Ann, $"share add {shared}", "with=cem", "write=");
        Assert.Null(Put($"{shared}/f", 20));

        var room = Assert.IsType<MountProtocol.Room>(_lab.Eos.Do(h => new MountProtocol.AskRoom(h, shared), cem));

        Assert.Equal((null, null, 1000ul), (room.Bytes, room.Files, room.Writable));
        Assert.Equal(Errno.AccessDenied, _lab.Eos.Refusal(_ => _lab.Request(cem, $"quota left {shared}")));
        Assert.Empty(_lab.Must(cem, $"quota ls {shared}").Records);
        Assert.EndsWith($"{name} does not have enough space left", Put($"{shared}/g", 600, cem)!.Text);
    }

    [Theory]
    [InlineData("quota")]
    [InlineData("quota ls")]
    public void A_user_lists_the_quota_of_her_home_her_teams_and_projects_and_root_lists_all(string command)
    {
        _lab.Must(0, "team add biology bob");
        _lab.Must(0, "quota set", "g=99", "v=300", $"p={Bucket}");

        Assert.Equal([$"{Home}/", $"{Bucket}/", $"{Lab.Team}/"], NodesOf(Ann));
        Assert.Equal(5, NodesOf(0).Count());

        _lab.Must(0, "quota set", $"u={Ann}", "v=10", "p=/eos/dev/home/bob");
        Assert.Single(_lab.Must(Ann, command).Records, row => row["space"] == "/eos/dev/home/bob/");

        IEnumerable<string?> NodesOf(uint uid) =>
            _lab.Must(uid, command).Records.Select(row => row["space"]).Distinct();
    }

    [Fact]
    public void The_space_left_is_given_in_file_sizes_for_a_layout_with_replicas()
    {
        _lab.Eos.AddFilesystem(2);
        var layout = NoOptions.Add("sys.forced.layout", "replica").Add("sys.forced.nstripes", "2");
        _lab.Eos.Must(h => new ChangeAttributes(h, Home, layout, "", false));
        Assert.Null(Put($"{Home}/f", 20));

        Assert.Equal((new MountProtocol.Allowance(50, 30), 30ul), (RoomOf(Home).Bytes, RoomOf(Home).Writable));
    }

    [Fact]
    public void The_free_space_for_replicas_equals_what_placing_them_one_by_one_stores()
    {
        _lab.Eos.AddFilesystem(2);
        var attributes = NoOptions.Add("sys.forced.layout", "replica");
        Seeds.ForAll(200, random =>
        {
            var replicas = random.Next(1, 4);
            var question = _lab.Eos.Facts.QuestionOf(attributes.Add("sys.forced.nstripes", $"{replicas}"));
            var free = Enumerable.Range(0, random.Next(replicas, 6)).Select(_ => (ulong)random.Next(60)).ToArray();
            var disks = free.Select((bytes, i) => new Candidate(new((uint)i), $"n{i}", "", "s", "g", true, bytes, 0));
            var fitting = SpaceLeft.Fitting(disks, LayoutPolicy.FindSpace(question).Choice.Layout);

            var stored = 0ul;
            for (Array.Sort(free); free[^replicas] > 0; Array.Sort(free), stored++)
            for (var i = 1; i <= replicas; i++)
                free[^i]--;
            Assert.Equal(stored, fitting);
        });
    }

    [Theory]
    [InlineData(999, "999 B")]
    [InlineData(1250, "1.25 kB")]
    [InlineData(999_999_999, "1 GB")]
    [InlineData(ulong.MaxValue, "18.45 EB")]
    public void Sizes_are_formatted_with_a_unit(ulong bytes, string text) =>
        Assert.Equal(text, ByteCount.Format(bytes));

    private MountProtocol.Room RoomOf(string path) =>
        Assert.IsType<MountProtocol.Room>(_lab.Eos.Do(h => new MountProtocol.AskRoom(h, path), Ann));

    /// <summary>Stores a file and waits for the totals. Returns the error, or null.</summary>
    private Refused? Put(string path, ulong size, uint uid = Ann)
    {
        var opened = _lab.Eos.Do(h => new OpenWrite(h, path, size, true, null), uid);
        if (opened is Redirect redirect)
            _lab.Eos.Commit(redirect, size);
        _lab.Eos.Settle();
        return opened as Refused;
    }
}
