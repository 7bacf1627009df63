using Eos.Admin;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests the commands for the keys of users and teams, and for trust rules.</summary>
public sealed class AccessKeyTests
{
    private const string Secret = "--secret=0123456789abcdef",
        Rule = "s3 trust add jobs --issuer=https://issuer.example --audience=eos",
        Token = "--issuer=https://issuer.example --audiences=eos";

    private readonly LabInMemory _lab = new();

    [Fact]
    public void The_revocation_of_a_login_names_the_team_keys_that_survive_it()
    {
        _lab.Run(Ann, $"s3 key add --team=lab --id=probe {Secret}");
        _lab.Run(Ann, $"s3 key add --id=own {Secret}");
        var revision = AccountTable.Store(Revision.None, "pc", new StoredLogin(Ann, Ann, "", 0, uint.MaxValue, ""));
        _lab.Eos.Instance.Answer(new InstanceProtocol.Change(_lab.Eos.HeadOfAnother().Op, _ => revision), _lab.Eos.Now);

        Assert.EndsWith("secrets: probe", Assert.Single(_lab.Run(Ann, "preview revoke --id=login:pc").Lines));
        Assert.EndsWith("secrets: probe", _lab.Run(Ann, "user revoke --id=login:pc").Lines[1]);
        Assert.Single(_lab.Run(Ann, "user revoke --id=s3:own").Lines);
    }

    [Fact]
    public void A_team_key_is_managed_by_the_members_and_outlives_its_creator()
    {
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, $"s3 key add --team=lab --id=probe {Secret}"));
        _lab.Run(Ann, $"s3 key add --team=lab --id=probe {Secret}");
        _lab.Run(Ann, $"s3 key add --id=own {Secret}");
        Assert.Empty(Listed(Cem));
        foreach (var verb in (string[])["show", "policy", "rotate", "rm"])
            Assert.Equal(Errno.NoEntry, _lab.Fails(Cem, $"s3 key {verb} probe {Secret}"));

        Assert.EndsWith(": probe", _lab.Run(Root, "user revoke ann --all").Lines[1]);
        _lab.Run(Root, $"s3 key add --user=ann --id=own {Secret}");
        var removal = _lab.Run(Root, "user rm ann --archive").Lines;

        Assert.Contains("note: these S3 keys stop working: own", removal);
        Assert.Contains(removal, line =>
            line.Contains("ann has seen") && line.EndsWith(": probe", StringComparison.Ordinal)
        );
        var key = Assert.Single(Listed(Bob));
        Assert.Equal(("probe", "lab(team)", "ann(removed)"), (key["id"], key["user"], key["seen-by-former"]));
    }

    [Theory]
    [InlineData(" two  words ")]
    [InlineData("l'été à Genève")]
    [InlineData("100%20sure")]
    public void An_imported_key_keeps_a_mail_address_as_its_id_and_any_printable_secret(string secret)
    {
        var key = new StoredAccessKey("ann+lab@example.org", 1, 2, 3, secret);
        var limited = key with { Scope = new("b", "p", true, 0) };

        Assert.Equal(key, StoredAccessKey.Parse(key.Id, key.Text));
        Assert.Equal(limited, StoredAccessKey.Parse(key.Id, limited.Text));
        Assert.Null(AccessKeyLimits.ValidateId(key.Id) ?? AccessKeyLimits.ValidateSecret(secret, 8));
        Assert.NotNull(AccessKeyLimits.ValidateSecret($"{secret}\u001f", 8));
    }

    [Fact]
    public void Leaving_names_the_keys_that_the_member_has_seen_until_their_secret_is_replaced()
    {
        foreach (var id in (string[])["seen", "unseen"])
            _lab.Run(Ann, $"s3 key add --team=lab --id={id} {Secret}");
        _lab.Run(Bob, $"s3 key add --id=own {Secret}");
        Assert.Equal("0123456789abcdef", _lab.Run(Bob, "s3 key show seen").Records[0]["secret"]);

        var lines = _lab.Run(Root, "team leave lab bob").Lines;

        Assert.Equal("note: these S3 keys of bob stop working in the data of lab: own", lines[1]);
        Assert.EndsWith("'eos s3 key rotate' replaces: seen", lines[2]);
        Assert.Equal(["bob", ""], Listed(Ann).Select(key => key["seen-by-former"]));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Bob, "s3 key show seen"));

        _lab.Run(Ann, "s3 key rotate seen --secret=fedcba9876543210");
        Assert.Equal(["", ""], Listed(Ann).Select(key => key["seen-by-former"]));
        Assert.Equal("fedcba9876543210", _lab.Run(Root, "s3 key show seen").Records[0]["secret"]);
    }

    [Fact]
    public void Keys_and_rules_end_with_their_team_and_leave_no_rows()
    {
        _lab.Run(Ann, $"s3 key add --team=lab --id=probe {Secret}");
        _lab.Run(Root, $"{Rule} --subject=job --team=lab");
        _lab.Run(Root, "s3 key used probe");

        Assert.Contains("note: these S3 keys stop working: probe", _lab.Run(Root, "team rm lab").Lines);

        Assert.DoesNotContain(_lab.Eos.Instance.State.Sections.Keys, name => name.Contains("s3-"));
        Assert.True(AccountTable.Of(_lab.Eos.Instance.State).IsDisabled(Gid + TeamBuckets.KeyUidOffset));
    }

    [Fact]
    public void Disabling_a_user_names_the_keys_that_stop_working()
    {
        Assert.Single(_lab.Run(Root, "user disable bob").Lines);
        _lab.Run(Ann, $"s3 key add --id=own {Secret}");

        Assert.Equal("note: these S3 keys stop working: own", _lab.Run(Root, "user disable ann").Lines[1]);
    }

    [Fact]
    public void A_use_is_stored_once_in_a_while_and_is_not_in_the_change_log()
    {
        _lab.Run(Ann, $"s3 key add --id=own {Secret}");
        var changes = _lab.Eos.Instance.State.Changes;
        Assert.Equal(Errno.Invalid, _lab.Fails(Ann, "s3 key used own"));

        _lab.Run(Root, "s3 key used own unknown");
        var version = _lab.Eos.Instance.State.Version;
        _lab.Run(Root, "s3 key used own");

        Assert.Equal($"{_lab.Eos.Now.Seconds}", Listed(Ann)[0]["used"]);
        Assert.Equal((version, changes), (_lab.Eos.Instance.State.Version, _lab.Eos.Instance.State.Changes));
        Assert.Single(_lab.Eos.Instance.State.Section(AccountSections.AccessKeyUse));
    }

    [Theory]
    [InlineData("--subject=job --user=0", Errno.NotPermitted)]
    [InlineData("--subject=job --user=chief", Errno.NotPermitted)]
    [InlineData("--subject=job --user=99", Errno.NotPermitted)]
    [InlineData("--subject=job --user=unknown", Errno.NoEntry)]
    [InlineData("--subject=job --user=ann --team=lab", Errno.Invalid)]
    [InlineData("--subject=job", Errno.Invalid)]
    [InlineData("--user=ann", Errno.Invalid)]
    [InlineData("--subject=job --user=ann --keys={\"keys\":[{\"kty\":\"oct\",\"k\":\"AA\"}]}", Errno.Invalid)]
    [InlineData("--subject=job --user=ann --keys=[]", Errno.Invalid)]
    public void A_rule_needs_a_subject_and_an_ordinary_owner(string options, Errno expected)
    {
        _lab.Run(Root, "user add chief --admin");

        Assert.Equal(expected, _lab.Fails(Root, $"{Rule} {options}"));
    }

    [Fact]
    public void A_rule_matches_by_issuer_audience_and_subject_while_its_user_is_ordinary_and_enabled()
    {
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"{Rule} --subject=job-* --user=ann"));
        _lab.Run(Root, $"{Rule} --subject=job-* --user=ann");
        _lab.Run(Root, $"{Rule} --subject=job-* --user=ann");
        var first = Assert.Single(Matched($"{Token} --subject=job-1"));
        Assert.Equal($"{Ann}", first["uid"]);
        Assert.Empty(Matched($"{Token} --subject=other"));
        Assert.Empty(Matched("--issuer=https://issuer.example --audiences=other --subject=job-1"));
        Assert.Empty(Matched("--issuer=https://other.example --audiences=eos --subject=job-1"));

        _lab.Run(Root, "user revoke ann --all");
        Assert.NotEqual(first["fingerprint"], Matched($"{Token} --subject=job-1")[0]["fingerprint"]);
        _lab.Run(Root, "user disable ann");
        Assert.Empty(Matched($"{Token} --subject=job-1"));
        Assert.Contains("note: these trust rules are removed: jobs", _lab.Run(Root, "user rm ann").Lines);
        Assert.Empty(_lab.Run(Root, "s3 trust ls").Records);
    }

    [Fact]
    public void A_rule_for_bound_users_maps_a_subject_to_its_own_account_unless_that_is_an_administrator()
    {
        _lab.Run(Root, "user add dan --email=dan@example.org");
        _lab.Run(Root, "user add chief --admin --email=chief@example.org");
        foreach (var name in (string[])["dan", "chief"])
            _lab.Run(Root, $"login bind --subject=https://issuer.example#{name}1 --email={name}@example.org");
        _lab.Run(Root, $"{Rule} --bound-users");

        Assert.Equal($"{Gid + 1}", Assert.Single(Matched($"{Token} --subject=dan1"))["uid"]);
        Assert.Empty(Matched($"{Token} --subject=chief1"));
        Assert.Empty(Matched($"{Token} --subject=dan"));
    }

    [Theory]
    [InlineData("", "/", "/")]
    [InlineData("", "", "/")]
    [InlineData("/", "", "")]
    public void A_rule_for_bound_users_ignores_a_final_slash_of_the_issuer(string signOn, string rule, string token)
    {
        _lab.Run(Root, "user add dan --email=dan@example.org");
        _lab.Run(Root, $"login bind --subject=https://issuer.example{signOn}#dan1 --email=dan@example.org");
        _lab.Run(Root, $"s3 trust add jobs --issuer=https://issuer.example{rule} --audience=eos --bound-users");

        Assert.Single(Matched($"--issuer=https://issuer.example{token} --audiences=eos --subject=dan1"));
    }

    [Fact]
    public void A_rule_for_bound_users_accepts_the_access_tokens_of_one_client_of_Keycloak()
    {
        const string token = "--issuer=https://issuer.example --audiences=account --subject=dan1";
        _lab.Run(Root, "user add dan --email=dan@example.org");
        _lab.Run(Root, "login bind --subject=https://issuer.example#dan1 --email=dan@example.org");
        _lab.Run(Root, $"{Rule} --user=ann --subject=dan1");
        Assert.Empty(Matched($"{token} --client=eos"));

        _lab.Run(Root, "s3 trust add app --issuer=https://issuer.example --audience=eos --bound-users");

        Assert.Equal("app", Assert.Single(Matched($"{token} --client=eos"))["name"]);
        Assert.Empty(Matched($"{token} --client=other"));
        Assert.Equal(
            Errno.Invalid,
            _lab.Fails(Root, "s3 trust add all --issuer=https://issuer.example --audience=account --bound-users")
        );
    }

    [Theory]
    [InlineData("account", null, "dan1", true)]
    [InlineData("account", 70000u, "*", true)]
    [InlineData("account", 70000u, "service-account-1", false)]
    [InlineData("eos", null, "*", false)]
    public void Health_notices_a_rule_that_trusts_every_client(
        string audience,
        uint? uid,
        string subject,
        bool isListed
    )
    {
        var rule = new TrustRule("old", "https://issuer.example", audience, subject, 1) { Uid = uid };
        var state = InstanceState.Empty.With(TrustRule.Section, rule.Name, rule.Write());

        var notices = AccessHealth.Problems(state).Select(problem => $"{problem}");

        Assert.Equal(isListed, notices.Any(notice => notice.Contains("'eos s3 trust rm old'")));
    }

    private AdminRecord[] Listed(uint uid) => [.. _lab.Run(uid, "s3 key ls").Records];

    private AdminRecord[] Matched(string options) => [.. _lab.Run(Root, $"s3 trust match {options}").Records];
}
