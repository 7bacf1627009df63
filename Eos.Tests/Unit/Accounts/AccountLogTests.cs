using Eos.Gateway;
using Eos.Identity;
using static Eos.Tests.Unit.Accounts.Lab;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests the log lines for changed accounts and failed logins, and the listings of accounts.</summary>
public sealed class AccountLogTests
{
    private static readonly VirtualIdentity AsAnn = new(new Caller(Ann, Ann), "ann", "h", Proof.Login);

    private readonly Lab _lab = new();

    [Fact]
    public void A_change_is_logged_with_its_caller_and_role_but_without_secrets()
    {
        var root = new VirtualIdentity(Caller.Root, "root", "h", Proof.Console) { Principal = AsAnn };

        var lines = Describe(root, "s3 key add", "id=KEY", "secret=hidden", "user=bob")!;

        Assert.Equal("by=ann as=root host=h command=\"s3 key add --id=KEY --secret --user=bob\"", lines.Done);
        Assert.Equal("by=ann host=h command=\"password rm\"", Describe(AsAnn, "password rm eos-1-hidden")!.Refused);
    }

    [Fact]
    public void A_chosen_password_is_logged_under_its_user_without_the_hash_or_the_code()
    {
        Assert.Equal(
            "by=bob host=pc command=\"accept invitation\"",
            Describe(AsAnn, "login accept", $"code={Bob}.hidden", "hash=hidden", "host=pc")!.Done
        );
        Assert.Equal(
            "by=bob host=pc command=\"password change\"",
            Describe(AsAnn, "login change bob", "hash=hidden", "host=pc")!.Done
        );
    }

    [Theory]
    [InlineData("user ls")]
    [InlineData("s3 key show KEY")]
    [InlineData("login hash ann")]
    [InlineData("vid set map -https key:hidden")]
    public void Commands_that_change_no_account_are_not_logged(string command) => Assert.Null(Describe(AsAnn, command));

    [Fact]
    public void Text_of_a_user_cannot_start_a_line_or_end_its_field()
    {
        var line = Describe(AsAnn, "password new a\"\nby=root\u2028\u001b")!.Done;

        Assert.DoesNotContain(line, c => char.IsControl(c) || c == '\u2028');
        Assert.Equal(2, line.Count(c => c == '"'));
    }

    [Fact]
    public void Failed_logins_name_only_existing_users_and_are_limited_per_host()
    {
        var lines = new List<string>();
        var log = new FailedLogins(_lab.Eos, lines.Add);
        var users = _lab.Eos.Facts.Users();
        for (var i = 0; i < FailedLogins.MaxPerHost + 5; i++)
            log.Add("password", "my secret", users, "pc1", "wrong");
        log.Add("invitation", $"{Ann}", users, "pc2", "used\n");
        _lab.Eos.Now += TimeSpan.FromMinutes(1);
        log.Add("webdav", "12345678", users, "pc1", "wrong");

        Assert.Equal(
            [
                "failed login: user=(unknown) method=password host=pc1 reason=\"wrong\"",
                "failed login: user=ann method=invitation host=pc2 reason=\"used\\n\"",
                "failed login: 5 more attempts were not logged",
                "failed login: user=(unknown) method=webdav host=pc1 reason=\"wrong\"",
            ],
            lines.Skip(FailedLogins.MaxPerHost - 1)
        );
    }

    [Fact]
    public async Task User_ls_marks_administrators_and_whoami_adds_names_on_request()
    {
        _lab.Must(0, "user add cem", "admin=");

        Assert.Equal(["user", "user", "admin"], _lab.Must(Ann, "user ls").Records.Select(user => user["role"]));
        var plain = (await _lab.RunAsync(Ann, "whoami")).Output;
        Assert.Single(plain.TrimEnd().Split('\n'));
        Assert.Equal(
            plain + "Names: user=ann groups=ann,physics\n",
            (await _lab.RunAsync(Ann, "whoami --names")).Output
        );
    }

    [Fact]
    public void Tokens_of_an_ended_generation_are_not_listed()
    {
        _lab.Must(0, "space config default space.token.generation=1");
        _lab.Must(Ann, "token", $"path={Home}/", $"expires={_lab.Eos.Now.Seconds + 100}");
        Assert.Single(_lab.Must(Ann, "user credentials").Records);

        _lab.Must(0, "space config default space.token.generation=2");

        Assert.Empty(_lab.Must(Ann, "user credentials").Records);
    }

    [Theory]
    [InlineData("gr\u00fcn gr\u00fcn")]
    [InlineData("gru\u0308n gru\u0308n")]
    [InlineData("gru\u0308n gr\u00fcn")]
    public void A_password_is_hashed_composed_and_also_verified_as_typed_and_decomposed(string typed)
    {
        var forms = Host.Http.AccountLogins.FormsOf(typed);

        Assert.Equal("gr\u00fcn gr\u00fcn", forms[0]);
        Assert.Contains(typed, forms);
        Assert.Contains("gru\u0308n gru\u0308n", forms);
    }

    private AccountLog.Lines? Describe(VirtualIdentity who, string command, params string[] options) =>
        AccountLog.Describe(_lab.Request(who.Uid, command, options), who, _lab.Eos.Facts.Users().Accounts);
}
