using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests which users can get a console login link, and how long links and sessions are valid.</summary>
public sealed class ConsoleLoginTests
{
    private const uint Owner = RightsWorld.Owner,
        Sudoer = RightsWorld.Sudoer;
    private const string D = RightsWorld.D;
    private const string Secret = "secret";

    private readonly RightsWorld _world = new();

    [Fact]
    public void A_link_is_valid_once_for_ten_minutes_and_only_if_unmodified()
    {
        var code = CodeFor(_world.As(Owner));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(LogIn(code.Replace($".{Owner}.", ".0."))));
        var login = LoginBy(code);
        Assert.Equal(Owner, UidOf(login));
        Assert.Equal(Errno.KeyExpired, ErrnoOf(LogIn(code)));

        Assert.IsType<Report>(Ask(HeaderWithLogin(login), "logout"));
        LoginBy(CodeFor(_world.As(Owner)));
        Assert.Equal(Errno.KeyExpired, ErrnoOf(LogIn(code)));

        var late = CodeFor(_world.As(Owner));
        _world.Eos.Now += TimeSpan.FromMinutes(10);
        Assert.Equal(Errno.KeyExpired, ErrnoOf(LogIn(late)));
    }

    [Fact]
    public void A_session_needs_its_secret_and_expires_after_12_hours_with_its_derived_sessions()
    {
        var first = LoginBy(CodeFor(_world.As(Owner)));
        Assert.Null(UidOf(first + "x"));
        _world.Eos.Now += TimeSpan.FromHours(11);
        var second = LoginBy(CodeFor(HeaderWithLogin(first)));
        Assert.Equal(Owner, UidOf(second));

        _world.Eos.Now += TimeSpan.FromHours(1);
        Assert.Equal((null, null), (UidOf(first), UidOf(second)));
    }

    [Fact]
    public void Logout_revokes_all_sessions_and_links_derived_from_the_same_login()
    {
        var (first, other) = (LoginBy(CodeFor(_world.As(Owner))), LoginBy(CodeFor(_world.As(Owner))));
        var second = LoginBy(CodeFor(HeaderWithLogin(first)));
        var spare = CodeFor(HeaderWithLogin(first));

        Assert.IsType<Report>(Ask(HeaderWithLogin(second), "logout"));

        Assert.Equal((null, null, Owner), (UidOf(first), UidOf(second), UidOf(other)));
        Assert.Equal(Errno.KeyExpired, ErrnoOf(LogIn(spare)));
    }

    [Theory]
    [InlineData("vid rm krb5:\"ann\":uid", false, true)]
    [InlineData("vid set map -krb5 ann vuid:99", false, true)]
    [InlineData("vid disable krb5", false, false)]
    [InlineData("config reset", false, false)]
    [InlineData("vid set map -krb5 bob vuid:99", true, true)]
    [InlineData("vid enable gsi", true, true)]
    public void A_session_ends_with_a_mapping_that_can_have_started_it(string change, bool stays, bool otherStays)
    {
        Run("vid enable krb5");
        Run($"vid set map -krb5 ann vuid:{Owner}");
        var (mapped, other) = (LoginBy(CodeFor(_world.As(Owner))), LoginBy(CodeFor(_world.As(Sudoer))));

        Run(change);

        Assert.Equal((stays, otherStays), (UidOf(mapped) is not null, UidOf(other) is not null));

        void Run(string line)
        {
            var args = line.Split(' ');
            Assert.IsType<Report>(
                _world.Eos.Do(head => new Administer(head, args[0], args[1], [.. args[2..]], NoOptions))
            );
        }
    }

    [Fact]
    public void Only_root_can_create_a_link_while_assuming_a_role()
    {
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Ask(InRole(Sudoer, 0), "link")));
        Assert.Equal(Owner, UidOf(LoginBy(CodeFor(InRole(0, Owner)))));

        Head InRole(uint user, uint role)
        {
            var head = _world.As(user);
            return head with { Claim = head.Claim with { RoleUid = role, RoleGid = role } };
        }
    }

    [Fact]
    public void Ended_sessions_are_purged_and_a_user_can_have_at_most_100_sessions()
    {
        for (var i = 0; i < 100; i++)
            LoginBy(CodeFor(_world.As(Owner)));
        Assert.Equal(Errno.QuotaExceeded, ErrnoOf(LogIn(CodeFor(_world.As(Owner)))));

        Assert.IsType<Report>(Ask(_world.As(Owner), "logout"));
        _world.Eos.Now += TimeSpan.FromMinutes(20);
        LoginBy(CodeFor(_world.As(Owner)));
        Assert.Single(_world.Eos.Facts.Instance().Section(ConsoleSession.Section));
    }

    [Fact]
    public void Only_root_can_end_the_sessions_of_other_users()
    {
        var login = LoginBy(CodeFor(_world.As(Owner)));
        Assert.IsType<Report>(Ask(_world.As(Sudoer), "logout"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Ask(_world.As(Sudoer), "logout", "all")));
        Assert.Equal(Owner, UidOf(login));

        Assert.IsType<Report>(Ask(_world.As(0), "logout", "all"));
        Assert.Null(UidOf(login));
    }

    [Fact]
    public void Anonymous_token_and_password_callers_cannot_get_a_link() =>
        Assert.All(
            [
                Logins.AtEndpoint(_world, Claim.Nobody),
                _world.Bearer("rwx", tree: true, $"{D}/"),
                Logins.WithMacaroon(_world, Owner, "/"),
                Logins.WithIssuersToken(_world, Owner, D),
                Logins.By("password", _world, Owner),
            ],
            caller => Assert.Equal(Errno.NotPermitted, ErrnoOf(Ask(caller, "link")))
        );

    private static Errno ErrnoOf(IFinal answer) => Assert.IsType<Refused>(answer).Why;

    private IFinal Ask(Head caller, string verb, string? flag = null) =>
        _world.Eos.Do(new Administer(caller, "console", verb, [], flag is null ? NoOptions : NoOptions.Add(flag, "")));

    private string CodeFor(Head caller) => Assert.IsType<Report>(Ask(caller, "link")).Records[0].Pairs[0].Value;

    private IFinal LogIn(string code)
    {
        var options = NoOptions.Add("code", code).Add("digest", Passwords.DigestOf(Secret));
        return _world.Eos.Do(head => new Administer(head, "console", "login", [], options));
    }

    private string LoginBy(string code) => ConsoleSession.LoginOf(Assert.IsType<Report>(LogIn(code)).Lines[0], Secret);

    private Head HeaderWithLogin(string login) => Logins.AtEndpoint(_world, Claim.Nobody with { Login = login });

    /// <summary>Returns the uid that the login maps to, or null if the login is rejected.</summary>
    private uint? UidOf(string login)
    {
        var facts = _world.Eos.Facts;
        var mapped = ClaimRules.Identify(
            HeaderWithLogin(login).Claim,
            VidBook.Usual,
            UserBook.Empty,
            facts.SigningKeys()!,
            facts
        );
        return mapped.Refusal is null ? mapped.Who.Uid : null;
    }
}
