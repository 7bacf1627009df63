using Eos.Admin;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;
using static Eos.Tests.Unit.SignOn.SignOnLab;

namespace Eos.Tests.Unit.SignOn;

/// <summary>Tests the users and homes that sign-ons create, and their names.</summary>
public sealed class NewUserTests
{
    private readonly SignOnLab _lab = new();

    [Fact]
    public void A_member_of_an_admitted_group_gets_a_user_a_full_name_and_a_private_home_with_a_quota()
    {
        var mia = _lab.SignOn(Person("Mia", "other staff") with { FullName = " Mia\n Moor " });

        Assert.Equal(("mia", "Mia Moor", $"{Homes}/mia"), (mia.Name, mia.FullName, mia.Home));
        AssertHasHome(_lab, mia);
        _lab.Users.Put(mia.Uid, $"{mia.Home}/notes");
        Assert.False(_lab.Users.Reads(Ann, $"{mia.Home}/notes"));
    }

    [Theory]
    [InlineData("students Staff", "no group that this instance admits")]
    [InlineData("", "no group that this instance admits")]
    [InlineData(null, "has sent no groups")]
    public void Anybody_else_gets_nothing(string? groups, string error)
    {
        var changes = _lab.State.Changes;
        Assert.Contains(error, _lab.Denial(Person("mia", groups)));
        Assert.Contains("no group", _lab.Denial(Person("mia", "students") with { VerifiedEmail = "x@example.org" }));
        Assert.Equal(changes, _lab.State.Changes);
    }

    [Fact]
    public void While_it_is_off_claims_change_nothing_and_nothing_new_is_stored()
    {
        var lab = new SignOnLab(isEnabled: false);
        Assert.Contains("ask for an invitation", lab.Denial(Person("mia")));
        lab.SignOn(Person("ann", "") with { FullName = "Ann" }, lab.Invite("ann"));
        var changes = lab.State.Changes;

        lab.Pass(days: 2);
        var ann = lab.SignOn(Person("ann", ""));

        Assert.Equal(changes, lab.State.Changes);
        Assert.Equal((null, null), (ann.FullName, ann.FollowedSubject));
        Assert.EndsWith("\"CountsBuckets\":true}", lab.State[AccountSections.User, $"{Ann}"]);
        Assert.Equal("", lab.Show("ann", "days-left"));
        Assert.Equal(Errno.NotSupported, lab.Users.Fails(Root, "team link lab staff"));
    }

    [Theory]
    [InlineData(Root, "sso enable ;", Errno.Invalid)]
    [InlineData(Root, "sso enable staff --days=-1", Errno.Invalid)]
    [InlineData(Root, "sso enable staff --days=3651", Errno.Invalid)]
    [InlineData(Root, "sso enable staff --quota=0", Errno.Invalid)]
    [InlineData(Root, "sso rebind https://a.example.org b", Errno.Invalid)]
    [InlineData(Root, "sso rebind https://a.example.org https://b.example.org", Errno.NoEntry)]
    [InlineData(Root, "sso unbind ann", Errno.NoEntry)]
    [InlineData(Root, "team link nothing staff", Errno.NoEntry)]
    [InlineData(Root, "team unlink lab", Errno.NoEntry)]
    [InlineData(Ann, "sso enable everybody", Errno.NotPermitted)]
    [InlineData(Ann, "team link lab everybody", Errno.NotPermitted)]
    public void Bad_commands_are_refused(uint uid, string command, Errno why) =>
        Assert.Equal(why, _lab.Users.Fails(uid, command));

    [Theory]
    [InlineData("ann", "ann")]
    [InlineData("ANN", "ann")]
    [InlineData("lab", "lab")]
    [InlineData("cem", "cem")]
    [InlineData("root", "root")]
    [InlineData("backup", "backup")]
    [InlineData("wheel", "wheel")]
    [InlineData("imported", "imported")]
    [InlineData("Mia.Moor@example.org", "mia.moor")]
    [InlineData("70000", "user")]
    [InlineData("../../x", "x")]
    [InlineData("", "user")]
    public void A_used_or_invalid_name_is_replaced_by_a_stable_one(string claimed, string stem)
    {
        _lab.Eos.Users = UserBook.Parse("backup:x:34:34::/:/bin/sh", "wheel:x:10:");
        _lab.Admin("user rm cem");
        _lab.Users.Mkdir(Root, $"{Homes}/imported");

        var user = _lab.SignOn(Person(claimed));

        Assert.Matches($"^{stem}-[0-9a-f]{{6}}$", user.Name);
        Assert.Equal(Gid + 1, user.Uid);
        Assert.Equal(user, _lab.SignOn(Person(claimed) with { UserName = "renamed" }));
        AssertHasHome(_lab, user);
    }

    [Fact]
    public void A_name_that_only_the_endpoint_finds_in_LDAP_is_not_taken()
    {
        var request = _lab.Request(Person("mia"));
        var unused = string.Join(' ', SignOnNames.Candidates(Person("mia")).Skip(1));

        var answer = _lab.Eos.Do(request with { Options = request.Options.SetItem(SignOnNames.UnusedOption, unused) });

        Assert.StartsWith("mia-", Assert.IsType<Report>(answer).Records[0]["name"]);
    }

    [Fact]
    public void Any_claim_gives_valid_names() => Seeds.ForAll(300, random =>
        {
            var claimed = new string(random.GetItems("aZ9.-_@ /\n\u212A\u00e9".AsSpan(), random.Next(60)));
            var names = SignOnNames.Candidates(Person(claimed)).ToList();
            Assert.InRange(names.Distinct().Count(), 2, 3);
            Assert.All(names, name => Assert.Null(UserVerbs.ValidateName(name)));
            Assert.InRange(FullNames.OfClaim(claimed + claimed)?.Length ?? 0, 0, 100);
        });

    [Fact]
    public void An_invitation_leads_to_the_existing_user_and_is_kept_for_somebody_who_is_not_admitted()
    {
        var code = _lab.Invite("ann");
        _lab.Denial(Person("annette", "guests"), code);
        Assert.Null(_lab.Check(Ann));

        Assert.Equal(Ann, _lab.SignOn(Person("annette"), code).Uid);
    }

    [Fact]
    public void A_sign_on_that_changes_nothing_stores_only_the_first_date_of_a_day()
    {
        _lab.Admin("team link lab physics");
        var mia = Person("mia", "staff physics") with { FullName = "Mia" };
        _lab.SignOn(mia);
        var (changes, commits) = (_lab.State.Changes, _lab.Eos.Commits);

        _lab.SignOn(mia);
        Assert.Equal(changes, _lab.State.Changes);

        _lab.Eos.Now += TimeSpan.FromDays(1);
        _lab.SignOn(mia);
        _lab.SignOn(mia);
        Assert.Equal((changes + 1, commits), (_lab.State.Changes, _lab.Eos.Commits));
        Assert.Equal(AccountSections.SignOnDate, Assert.Single(_lab.Eos.Instance.LastEdits).Section);
    }

    [Fact]
    public void The_next_sign_on_completes_one_that_a_crash_has_cut_short()
    {
        var sawUserWithoutHome = false;
        for (var messages = 0; ; messages++)
        {
            var lab = new SignOnLab();
            if (lab.Eos.DoUntil(lab.Request(Person("mia")), messages) is not null)
                break;
            sawUserWithoutHome |= lab.Accounts.User("mia") is { AwaitsHome: true };
            lab.Eos.ChangeGateway();

            var mia = lab.SignOn(Person("mia"));

            Assert.Equal(("mia", 4), (mia.Name, lab.Accounts.UserCount));
            AssertHasHome(lab, mia);
        }

        Assert.True(sawUserWithoutHome);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Concurrent_sign_ons_with_one_name_create_one_user_for_each_person(bool isSamePerson) =>
        Seeds.ForAll(30, random =>
        {
            var lab = new SignOnLab();
            var other = isSamePerson ? Person("mia") : Person("other") with { UserName = "mia" };
            using var first = lab.Eos.Walk(lab.Request(Person("mia"))).GetEnumerator();
            using var second = lab.Eos.Walk(lab.Request(other)).GetEnumerator();
            while (first.Current is null || second.Current is null)
            {
                var next = random.Next(2) == 0 ? first : second;
                if (next.Current is null)
                    next.MoveNext();
            }

            string[] names =
            [
                .. new[] { first, second }.Select(run => Assert.IsType<Report>(run.Current).Records[0]["name"]!),
            ];
            Assert.Contains("mia", names);
            Assert.Equal(isSamePerson, names[0] == names[1]);
            Assert.Equal(isSamePerson ? 4 : 5, lab.Accounts.UserCount);
            Assert.All(names, name => AssertHasHome(lab, lab.Accounts.User(name)!));
        });

    [Fact]
    public void At_the_limit_of_users_only_new_people_are_refused()
    {
        _lab.SignOn(Person("mia"));
        _lab.AddBoundUsers(AccountTable.MaxUsers - _lab.Accounts.UserCount);

        Assert.Contains("at most 20000 users", _lab.Denial(Person("noa")));
        Assert.Equal("mia", _lab.SignOn(Person("mia")).Name);
    }

    private static void AssertHasHome(SignOnLab lab, Account user)
    {
        Assert.False(user.AwaitsHome);
        Assert.Equal(new Owner(user.Uid, user.Gid), lab.Users.OwnerOf(user.Home));
        Assert.Equal("5000000000", lab.Users.Run(user.Uid, "quota left").Records[0]["limit"]);
    }
}
