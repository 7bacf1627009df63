using Eos.Admin;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests how the last use of a credential is reported, stored and removed.</summary>
public sealed class CredentialUseTests
{
    private readonly LabInMemory _lab = new();

    private InstanceState State => _lab.Eos.Instance.State;

    private static string PasswordId => new('1', Api.Passwords.IdLength);

    private static string NewPassword => $"password new laptop --id={PasswordId} --digest={new string('a', 64)}";

    [Fact]
    public void Many_requests_cause_one_report_an_hour_and_a_failed_report_is_repeated_after_a_minute()
    {
        var (reports, isStored) = (0, false);
        var reporter = new CredentialUseReporter(_lab.Eos, batch =>
        {
            reports += batch.Count;
            return Task.FromResult(isStored);
        });

        Assert.Equal(1, ReportsAfter(TimeSpan.Zero));
        isStored = true;
        Assert.Equal(2, ReportsAfter(TimeSpan.FromMinutes(1)));
        Assert.Equal(2, ReportsAfter(TimeSpan.FromMinutes(59)));
        Assert.Equal(3, ReportsAfter(TimeSpan.FromMinutes(1)));

        int ReportsAfter(TimeSpan pause)
        {
            _lab.Eos.Now += pause;
            for (var request = 0; request < 1000; request++)
                reporter.Add(new("password:1", "10.0.0.1"));
            return reports;
        }
    }

    [Fact]
    public async Task The_use_of_a_password_is_stored_once_outside_the_change_log_and_ends_with_it()
    {
        _lab.Run(Ann, NewPassword);
        var changes = State.Changes;

        await WriteAsync(new($"password:{PasswordId}", "10.0.0.1"));
        var version = State.Version;
        await WriteAsync(new($"password:{PasswordId}", "10.0.0.1"));
        await WriteAsync(new("password:removed", "10.0.0.1"));

        Assert.Equal((version, changes), (State.Version, State.Changes));
        Assert.Equal("10.0.0.1", Assert.Single(_lab.Run(Ann, "password ls").Records)["from"]);
        _lab.Run(Ann, $"password rm {PasswordId}");
        Assert.Empty(State.Section(AccountSections.CredentialUse));
    }

    [Fact]
    public async Task The_use_of_a_token_is_in_its_record_and_changes_no_configuration()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Run(Ann, $"token  --path={Homes}/ann/ --tree --expires={_lab.Eos.Now.Seconds + 86_400}");
        var (before, version) = (Assert.Single(_lab.Run(Ann, "user credentials").Records), State.Version);

        foreach (var host in (string[])["10.0.0.1", "10.0.0.2"])
        {
            _lab.Eos.Now += TimeSpan.FromHours(1);
            await WriteAsync(new(before["id"]!, host) { TokenOwner = Ann });
        }

        var after = Assert.Single(_lab.Run(Ann, "user credentials").Records);
        Assert.Equal(("-", "2023-11-15T00:13Z", "10.0.0.2"), (before["used"], after["used"], after["from"]));
        Assert.Equal((before["label"], before["created"]), (after["label"], after["created"]));
        Assert.Equal(version, State.Version);
    }

    [Fact]
    public void Format_9_stores_neither_the_address_of_a_key_nor_the_use_of_a_login()
    {
        var login = new AdminFacts(
            Request(_lab.Eos.Head(), "login begin ann --host=10.0.0.1"),
            Operations.RecycleBin.Keeper,
            State,
            _lab.Eos.View,
            _lab.Eos.Now,
            _lab.Eos.Settings
        );

        Assert.Equal($"{_lab.Eos.Now.Seconds}", CredentialUse.At(_lab.Eos.Now, "10.0.0.1", 9).Write());
        Assert.Empty(CredentialRules.RecordLogin(Revision.None, login with { Format = 9 }, "login:1").Values);
        Assert.Single(CredentialRules.RecordLogin(Revision.None, login, "login:1").Values);
    }

    [Fact]
    public void Granting_a_password_again_succeeds_only_for_its_user_and_until_it_is_revoked()
    {
        _lab.Run(Ann, NewPassword);
        _lab.Run(Ann, NewPassword);
        Assert.Equal(Errno.Exists, _lab.Fails(Bob, NewPassword));

        _lab.Run(Ann, $"user revoke --id=password:{PasswordId}");

        Assert.Equal(Errno.KeyExpired, _lab.Fails(Ann, NewPassword));
    }

    private async Task WriteAsync(UsedCredential used)
    {
        var writer = new CredentialUseWriter(_lab.Eos.Facts, request =>
            Task.FromResult(_lab.Eos.Instance.Answer(request, _lab.Eos.Now))
        );
        Assert.True(await writer.WriteAsync([used]));
    }
}
