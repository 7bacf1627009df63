using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;
using static Eos.Tests.Unit.SignOn.SignOnLab;

namespace Eos.Tests.Unit.SignOn;

/// <summary>Tests when accounts are suspended, and what that ends. Ann is bound to the provider.</summary>
public sealed class SuspensionTests
{
    private const string Top = $"{Homes}/ann/top";

    private readonly SignOnLab _lab = new();

    public SuspensionTests()
    {
        _lab.Admin("space config default space.token.generation=1");
        _lab.SignOn(Person("ann"), _lab.Invite("ann"));
        _lab.Users.Mkdir(Ann, Top);
        _lab.Users.Put(Ann, $"{Top}/file");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_credential_is_refused_until_the_next_good_sign_on(bool isInactive)
    {
        var credentials = CreateCredentials();
        Assert.All(credentials, claim => Assert.Null(_lab.Check(claim)));

        if (isInactive)
            _lab.Pass(days: 11);
        else
            _lab.Denial(Person("ann", "alumni"));

        Assert.All(credentials, claim => Assert.Contains("suspended", _lab.Check(claim)?.Text));
        Assert.Equal("suspended", _lab.Show("ann", "state"));
        var begin = $"login begin ann --credential={_lab.Accounts.User(Ann)!.PasswordId()} --id=new --digest=0";
        Assert.Equal(Errno.AccessDenied, _lab.Users.Fails(Root, begin));

        _lab.SignOn(Person("ann"));
        Assert.All(credentials, claim => Assert.Null(_lab.Check(claim)));
    }

    [Fact]
    public void A_console_session_an_open_file_and_the_cache_of_a_mount_end_too()
    {
        var credential = _lab.Accounts.User(Ann)!.SubjectId();
        _lab.Admin($"login begin ann --credential={credential} --id=abc --digest={Passwords.DigestOf("s")} --console");
        var session = Claim.Nobody with { Door = "https", Login = ConsoleSession.LoginOf("abc", "s") };
        var holder = new VirtualIdentity(new Caller(Ann, Ann), "ann", "h", Proof.Login)
        {
            Lineage = Lineage.OfUser(Ann),
        };
        Assert.Null(_lab.Check(session));

        _lab.Denial(Person("ann", ""));

        Assert.Equal(ErrorReason.UserDisabled, _lab.Check(session)?.Reason);
        Assert.NotNull(ClaimRules.Revalidate(new(holder, null), _lab.State).Refusal);
        var affected = new AffectedRights(_lab.State, VidBook.Usual, UserBook.Empty, _lab.Eos.Now);
        affected.Add(new InstanceProtocol.Published(_lab.State) { Edits = _lab.Eos.Instance.LastEdits });
        Assert.Contains(RightsLeases.OfUser(Ann), affected.Leases);
    }

    [Fact]
    public void Her_shares_and_links_keep_working_until_she_is_disabled()
    {
        _lab.Users.Run(Ann, $"share add {Top} --with=cem");
        var (view, upload) = (AddLink(""), AddLink(" --upload=1M"));

        _lab.Denial(Person("ann", ""));

        Assert.True(_lab.Users.Reads(Cem, $"{Top}/file"));
        Assert.True(_lab.Users.Reads(_lab.Users.TokenOfLink(view), $"{Top}/file"));
        Assert.Null(_lab.Check(Bearing(_lab.Admin($"share link --code={upload} --name=new").Records[0]["token"]!)));
        var uploading = Lineage.OfShare(Ann, _lab.State);
        _lab.Admin("user disable ann");
        Assert.Equal(Lineage.Disabled, Lineage.Validate(uploading, _lab.State));

        string AddLink(string options) =>
            _lab.Users.Run(Ann, $"share add {Top} --link{options}").Records[0]["url"]!.Split('/')[^1];
    }

    [Fact]
    public void An_explanation_names_the_suspension_and_she_stays_among_the_readers()
    {
        _lab.Denial(Person("ann", ""));

        var actions = _lab.Admin($"permissions explain {Top}/file --user=ann")
            .Records.Where(row => row["action"] is not null);
        Assert.NotEmpty(actions);
        Assert.All(actions, row => Assert.Contains("suspended", row["reason"]));
        Assert.Contains(_lab.Admin($"permissions who {Top}/file").Records, row => row["with"] == "ann");
    }

    [Fact]
    public void The_console_warns_in_the_second_half_of_the_days_and_a_sign_on_restarts_them()
    {
        _lab.Pass(days: 4);
        Assert.Null(Warning());
        _lab.Pass(days: 3);
        Assert.Equal("3", Warning());
        Assert.Equal("1", _lab.Admin("sso status").Records[0]["warned"]);

        _lab.SignOn(Person("ann"));
        Assert.Null(Warning());
        _lab.Pass(days: 10);
        Assert.Equal("0", Warning());
        Assert.Null(_lab.Check(Ann));
        _lab.Pass(days: 1);
        Assert.NotNull(_lab.Check(Ann));

        string? Warning() => _lab.Users.Run(Ann, "console status").Records[0]["days-left"];
    }

    [Fact]
    public void Days_do_not_count_while_the_provider_is_unreachable()
    {
        _lab.Pass(days: 5);
        _lab.Eos.Now += TimeSpan.FromDays(100);
        _lab.Pass(days: 1);

        Assert.Equal("4", _lab.Show("ann", "days-left"));
    }

    [Theory]
    [InlineData("sso disable", "sso enable staff --days=10", "10")]
    [InlineData("sso enable staff --days=0", "sso enable staff --days=10", "10")]
    [InlineData("sso status", "sso enable staff --days=5", "5")]
    [InlineData("sso status", "sso enable staff --days=20", "12")]
    [InlineData("sso status", "sso enable staff students", "2")]
    public void Days_count_from_enabling_or_shortening_them(string first, string second, string left)
    {
        _lab.Pass(days: 8);
        _lab.Admin(first);
        _lab.Admin(second);

        Assert.Equal(left, _lab.Show("ann", "days-left"));
    }

    [Fact]
    public void Any_number_of_users_who_were_bound_before_enabling_get_their_full_days()
    {
        var lab = new SignOnLab(isEnabled: false);
        lab.AddBoundUsers(2 * SuspensionRules.MaxChanged + 1);
        lab.Admin("sso enable staff --days=1");

        lab.Pass(days: 1);
        Assert.Equal("0", lab.Admin("sso status").Records[0]["suspended"]);
        lab.Pass(days: 0, hours: 1);
        Assert.Equal("1001", lab.Admin("sso status").Records[0]["suspended"]);
        Assert.Null(lab.Check(Bob));
    }

    [Fact]
    public void An_administrator_is_never_suspended()
    {
        _lab.Denial(Person("ann", ""));
        _lab.Eos.Instance.Set(VidBook.Section, $"{Ann}:root", "true");
        Assert.Null(_lab.Check(Ann));

        _lab.SignOn(Person("ann", ""));
        _lab.Pass(days: 11);

        Assert.Equal(Suspension.None, _lab.Accounts.User(Ann)!.Suspension);
    }

    [Fact]
    public void Under_a_claim_that_was_never_sent_a_user_is_as_admitted_as_at_her_last_sign_on()
    {
        var withoutGroups = Person("ann", groups: null) with { GroupsClaim = "other" };
        _lab.Pass(days: 11);
        _lab.SignOn(withoutGroups);
        Assert.Null(_lab.Check(Ann));

        _lab.Denial(Person("ann", ""));
        Assert.Contains("suspended", _lab.Denial(withoutGroups));
    }

    [Theory]
    [InlineData("user enable ann", false)]
    [InlineData("sso disable", false)]
    [InlineData("sso unbind ann", true)]
    public void The_only_command_that_lifts_a_suspension_is_unbind(string command, bool isLifted)
    {
        _lab.Denial(Person("ann", ""));
        _lab.Admin(command);

        Assert.Equal(isLifted, _lab.Check(Ann) is null);
    }

    [Fact]
    public void A_user_cannot_escape_by_revoking_her_single_sign_on()
    {
        _lab.Users.Run(Ann, $"user revoke --id={_lab.Accounts.User(Ann)!.SubjectId()}");
        _lab.Pass(days: 11);

        Assert.NotNull(_lab.Check(Ann));
    }

    [Fact]
    public void A_mirror_does_not_enable_a_suspended_user_at_its_promotion()
    {
        _lab.Denial(Person("ann", ""));

        var site = PeerSite.Parse(PeerSite.Encode(_lab.State, "store", "dev").Text);

        Assert.Equal("ann", Assert.Single(site.Users, user => user.IsDisabled).Name);
        Assert.Empty(Lockout.Find(site, _lab.Accounts));
    }

    private static Claim Bearing(string token) => Claim.Nobody with { Door = "https", Token = token };

    /// <summary>Returns a login, a WebDAV password, a token, an S3 key and a local process of Ann.</summary>
    private Claim[] CreateCredentials()
    {
        _lab.Admin($"login accept --code={_lab.Invite("ann")} --hash=chosen");
        var login = LoginText.Create();
        _lab.Admin(
            $"login begin ann --credential={_lab.Accounts.User(Ann)!.PasswordId()} "
                + $"--id={LoginText.IdOf(login)} --digest={Passwords.DigestOf(login)}"
        );
        var password = Passwords.Create();
        _lab.Users.Run(
            Ann,
            $"password new dav --id={Passwords.IdOf(password)} --digest={Passwords.DigestOf(password)}"
        );
        var year = TimeSpan.FromDays(365);
        var token = _lab.Users.Run(
            Ann,
            $"token  --path={Top}/ --permission=rx --expires={(_lab.Eos.Now + year).Seconds}"
        );
        var key = new Ticket(Proof.AccessKey, Ann, Ann, "ann", "h", _lab.Eos.Now + year);
        return
        [
            Bearing(login),
            Bearing("") with
            {
                Login = $"ann:{password}",
            },
            Bearing(token.Lines[0]),
            Bearing("") with
            {
                Ticket = SignedTicket.Sign(key, SignedTicket.KeyOf(NamespaceInMemory.Key)),
            },
            _lab.Eos.Head(Ann).Claim,
        ];
    }
}
