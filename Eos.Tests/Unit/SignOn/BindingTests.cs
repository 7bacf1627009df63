using Eos.Admin;
using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using static Eos.Tests.Support.LabInMemory;
using static Eos.Tests.Unit.SignOn.SignOnLab;

namespace Eos.Tests.Unit.SignOn;

/// <summary>Tests the bond of a user and an identity through revocations, restores and changes of the issuer.</summary>
public sealed class BindingTests
{
    private const string NewIssuer = "https://id.example.org";

    private readonly SignOnLab _lab = new();
    private readonly Account _mia;

    public BindingTests() => _mia = _lab.SignOn(Person("mia"));

    [Theory]
    [InlineData("user disable mia", "disabled")]
    [InlineData("user revoke mia --all", "revoked")]
    [InlineData("user revoke mia --id=ID", "revoked")]
    [InlineData("user rm mia", "removed")]
    public void A_sign_on_neither_undoes_a_command_nor_gets_a_second_account(string command, string error)
    {
        _lab.Admin(command.Replace("ID", _mia.SubjectId()));
        var changes = _lab.State.Changes;

        Assert.Contains(error, _lab.Denial(Person("mia")));
        Assert.Equal(changes, _lab.State.Changes);
    }

    [Fact]
    public void An_invitation_ends_a_revocation_and_unbinding_lets_a_removed_person_return()
    {
        _lab.Admin("user revoke mia --all");
        Assert.Equal(_mia.Uid, _lab.SignOn(Person("mia"), _lab.Invite("mia")).Uid);

        _lab.Admin("user rm mia");
        _lab.Admin("sso unbind mia");
        Assert.StartsWith("mia-", _lab.SignOn(Person("mia")).Name);
    }

    [Fact]
    public void Rebinding_keeps_all_accounts_and_what_a_revocation_ends()
    {
        _lab.AddBoundUsers(SuspensionRules.MaxChanged + 1);
        _lab.SignOn(Person("noa"));
        _lab.Admin("user rm noa");
        var derived = Lineage.Join(Lineage.OfUser(_mia.Uid), _mia.SubjectId());
        Assert.Contains("eos sso rebind", _lab.Denial(Moved("mia")));

        _lab.Admin($"sso rebind {Issuer} {NewIssuer}");

        Assert.Equal($"{NewIssuer} (502)", _lab.Admin("sso status").Records[0]["issuers"]);
        Assert.Contains("removed", _lab.Denial(Moved("noa")));
        var mia = _lab.SignOn(Moved("mia"));
        Assert.Equal(_mia.Uid, mia.Uid);
        Assert.Null(Lineage.Validate(derived, _lab.State));
        _lab.Admin($"user revoke mia --id={mia.SubjectId()}");
        Assert.Equal(Lineage.Revoked, Lineage.Validate(derived, _lab.State));
    }

    [Fact]
    public void Rebinding_gives_no_identity_to_two_users()
    {
        _lab.SignOn(Moved("mia"), _lab.Invite("ann"));

        Assert.Contains("0 of 1", _lab.Admin($"sso rebind {Issuer} {NewIssuer}").Lines[0]);
        Assert.Equal(Ann, _lab.SignOn(Moved("mia")).Uid);
    }

    [Fact]
    public void People_find_their_accounts_after_the_restore_of_a_backup_without_secrets()
    {
        _lab.SignOn(Person("noa"));
        _lab.Admin("user revoke noa --all");

        _lab.Change(now =>
            now.Section(AccountSections.User)
                .Aggregate(Revision.None, (all, row) =>
                    all.And(AccountSections.User, row.Key, AccountTable.RedactUser(row.Value))
                )
        );

        Assert.Equal(_mia, _lab.SignOn(Person("mia")));
        Assert.Contains("revoked", _lab.Denial(Person("noa")));
    }

    [Fact]
    public void A_restore_lifts_no_suspension()
    {
        var backup = _lab.State.Section(AccountSections.User);
        _lab.SignOn(Person("ann"), _lab.Invite("ann"));
        _lab.Pass(days: 11);
        var summary = AccountSummary.Decode(AccountSummary.Of(_lab.State, "first", _lab.Eos.Now).Encode())!;
        _lab.Change(_ =>
            backup.Aggregate(Revision.None, (all, row) => all.And(AccountSections.User, row.Key, row.Value))
        );
        Assert.Null(_lab.Check(_mia.Uid));

        _lab.Change(summary.ReapplyTo);

        Assert.Empty(summary.ReapplyTo(_lab.State).Values);
        Assert.Equal(("suspended", "disabled"), (_lab.Show("mia", "state"), _lab.Show("ann", "state")));
        _lab.SignOn(Person("mia"));
        Assert.Null(_lab.Check(_mia.Uid));
    }

    private static SignOnClaims Moved(string name) => Person(name) with { Subject = $"{NewIssuer}#id-{name}" };
}
