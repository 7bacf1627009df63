using Eos.Fst;
using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests that a restore of the metadata revives nothing that a summary knows to be revoked.</summary>
public sealed class RevocationRecoveryTests : RestoreLab
{
    [Theory]
    [InlineData("s3 key rm own")]
    [InlineData("s3 key rotate own --secret=fedcba9876543210")]
    [InlineData("password rm PASSWORD")]
    [InlineData("s3 trust rm jobs")]
    [InlineData("team leave lab ann")]
    [InlineData("team link lab physics")]
    [InlineData("team unlink lab")]
    [InlineData("team rm lab")]
    [InlineData("user revoke bob --id=login:pc")]
    [InlineData("user revoke bob --id=console:tab")]
    [InlineData("user revoke bob --all")]
    [InlineData("user invite cem")]
    [InlineData("login change bob --credential=CURRENT --hash=second")]
    [InlineData("sso unbind mia")]
    [InlineData("user rm chief")]
    [InlineData("vid rm membership cem")]
    public async Task A_restore_keeps_exactly_the_entitlements_that_were_not_revoked(string command)
    {
        var (backup, before) = (BackUp(), Entitlements.In(Store.State).ToHashSet());
        Lab.Admin(command.Replace("PASSWORD", PasswordId).Replace("CURRENT", Accounts.User(Bob)!.PasswordId()));
        var kept = before.Intersect(Entitlements.In(Store.State)).Order().ToList();
        Assert.NotEqual(before.Count, kept.Count);

        await RestoreAsync(backup, Summarize());

        Assert.Equal(kept, Live());
    }

    [Fact]
    public async Task Keys_passwords_members_and_roles_stay_removed()
    {
        var backup = BackUp();
        Lab.Admin("s3 key rm own");
        Lab.Admin($"login change bob --credential={Accounts.User(Bob)!.PasswordId()} --hash=second");
        Lab.Admin("team leave lab ann");
        Store.Set(VidBook.Section, $"{Accounts.User("chief")!.Uid}:root", null);
        Store.Set(VidBook.Section, $"{Cem}:gids", "200");
        Store.Set(VidBook.Section, "krb5:\"cem\":uid", null);

        await RestoreAsync(backup, Summarize());

        Assert.Equal(["shared"], Store.State.Section(AccountSections.AccessKey).Keys);
        Assert.Equal("", Accounts.User(Bob)!.PasswordHash);
        Assert.Empty(Store.State.Section(AccountSections.Login));
        Assert.Equal([Bob], Accounts.Team("lab")!.Members.ToArray());
        var vid = VidBook.Parse(Store.State.Section(VidBook.Section));
        Assert.Empty(vid.Sudoers);
        Assert.Equal([200u], vid.Gids[Cem].ToArray());
        Assert.False(vid.IsEnabled("krb5"));
    }

    [Fact]
    public async Task Tokens_stay_revoked_however_they_were_ended()
    {
        var backup = BackUp();
        Lab.Admin("user add dan");
        var dan = Accounts.User("dan")!.Uid;
        Lab.Admin("user disable dan");
        Lab.Admin("user revoke ann --all");
        Lab.Admin("user revoke bob --id=login:pc");
        Lab.Admin("access ban user cem");
        Store.Set("global", Generation, "7");

        await RestoreAsync(backup, Summarize());

        string[] revoked = [Lineage.OfUser(dan), Lineage.OfUser(Ann), $"{Lineage.OfUser(Bob)} login:pc"];
        Assert.All(revoked, lineage => Assert.Equal(Lineage.Revoked, Lineage.Validate(lineage, Store.State)));
        Assert.Null(Lineage.Validate(Lineage.OfUser(Bob), Store.State));
        Assert.NotNull(Store.State["access", $"ban:user:{Cem}"]);
        Assert.Equal("7", Store.State["global", Generation]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_retired_signing_key_stays_retired(bool isBackupOfRotation)
    {
        var old = SigningKeys();
        var backup = BackUp();
        var both = CapabilityKeyText.Next(old);
        StoreKeys(both);
        backup = isBackupOfRotation ? BackUp() : backup;
        StoreKeys(new(both.Current, null));

        await RestoreAsync(backup, Summarize());

        var digest = Assert.Single(Entitlements.Of(SigningKeys()));
        Assert.NotEqual(Entitlements.DigestOf(old.Current), digest);
        Assert.Equal(isBackupOfRotation, digest == Entitlements.DigestOf(both.Current));

        void StoreKeys(CapabilityKeys keys) =>
            Lab.Change(_ => Revision.None.AndRow(CapabilityKeyBook.Key, CapabilityKeyText.Write(keys)));
    }

    [Fact]
    public async Task A_node_that_returns_late_revokes_what_it_knows_and_leaves_newer_entitlements()
    {
        var backup = BackUp();
        Lab.Admin("s3 key rm own");
        Store.Set("global", Generation, "2");
        var late = Summarize();
        await RestoreAsync(backup);
        Lab.Admin($"s3 key add --user=cem --id=new {Secret}");
        Lab.Admin("team join lab cem");
        Store.Set("global", Generation, "9");

        await StartNodeAsync(late);

        Assert.Equal(["new", "shared"], Store.State.Section(AccountSections.AccessKey).Keys);
        Assert.Contains(Cem, Accounts.Team("lab")!.Members);
        Assert.Equal("9", Store.State["global", Generation]);
    }

    [Fact]
    public async Task A_summary_that_is_older_than_the_backup_changes_nothing()
    {
        Lab.Admin("user disable ann");
        var outdated = Summarize();
        Lab.Admin("user enable ann");
        Lab.Admin("team join lab cem");
        Store.Set("global", Generation, "2");
        var before = Store.State.Sections;

        await RestoreAsync(BackUp(), outdated);

        Assert.Equal(before, Store.State.Sections.Remove(StoreHistory.Section));
    }

    [Fact]
    public async Task An_outdated_summary_changes_nothing_without_a_restore()
    {
        Lab.Admin("user disable ann");
        var outdated = Summarize();
        Lab.Admin("user enable ann");
        var changes = Store.State.Changes;

        await StartNodeAsync(outdated);

        Assert.Equal(changes, Store.State.Changes);
    }

    [Fact]
    public async Task A_summary_is_applied_once_so_that_access_can_be_given_again()
    {
        var backup = BackUp();
        Lab.Admin("team leave lab ann");
        Lab.Admin("user disable bob");
        var summary = Summarize();
        await RestoreAsync(backup, summary);
        Lab.Admin("team join lab ann");
        Lab.Admin("user enable bob");
        var changes = Store.State.Changes;

        await StartNodeAsync(summary, Summarize());

        Assert.Equal(changes, Store.State.Changes);
    }

    [Fact]
    public async Task A_store_that_was_rolled_back_under_its_id_is_treated_as_restored()
    {
        var backup = BackUp();
        Lab.Admin("s3 key rm own");
        var summary = Summarize();
        RollBack(backup);

        await StartNodeAsync(summary);

        Assert.Null(StoredAccessKey.Find(Store.State, "own"));
    }

    [Fact]
    public async Task A_second_restore_repeats_the_revocations_of_both_histories()
    {
        var oldest = BackUp();
        Lab.Admin("s3 key rm own");
        for (var change = 0; change < 20; change++)
            Lab.Admin("user invite cem");
        var newer = BackUp();
        await RestoreAsync(oldest, Summarize());
        Lab.Admin("s3 key rm shared");

        await RestoreAsync(newer, Summarize());

        Assert.Empty(Store.State.Section(AccountSections.AccessKey));
    }

    [Fact]
    public async Task A_node_that_fails_at_any_write_finishes_at_its_next_start()
    {
        var backup = BackUp();
        Lab.Admin("user revoke ann --all");
        Lab.Admin("user disable bob");
        var summary = Summarize();
        for (var writes = 0; writes < 6; writes++)
        {
            WritesLeft = writes;
            await Assert.ThrowsAsync<EosException>(() => RestoreAsync(backup, summary));
            WritesLeft = int.MaxValue;

            await StartNodeAsync(summary);

            Assert.Null(StoredAccessKey.Find(Store.State, "own"));
            Assert.True(Accounts.IsDisabled(Bob));
            Assert.Equal(1ul, Lineage.GenerationOf(Ann, Store.State));
        }
    }

    [Fact]
    public async Task The_summary_of_an_earlier_release_disables_users_and_revokes_nothing_else()
    {
        var backup = BackUp();
        var before = Entitlements.In(Store.State).Order().ToList();
        var json = $$"""{"Cluster":"first","Changes":{{Store.State.Changes + 1}},"Ids":[],"Disabled":[{{Ann}}]}""";

        await RestoreAsync(backup, AccountSummary.Decode(System.Text.Encoding.UTF8.GetBytes(json))!);

        Assert.True(Accounts.IsDisabled(Ann));
        Assert.Equal(before, Entitlements.In(Store.State).Order());
        Assert.Equal("1", Store.State["global", Generation]);
    }

    [Fact]
    public void A_summary_holds_no_secret_and_does_not_grow_with_removed_credentials()
    {
        var before = Summarize();
        for (var key = 0; key < 20; key++)
        {
            Lab.Admin($"s3 key add --user=ann --id=key{key} {Secret}");
            Lab.Admin($"s3 key rm key{key}");
        }

        var after = Summarize();
        Assert.Equal(before.Entitlements!.Order(), after.Entitlements!.Order());
        Assert.Empty(after.Revoked);
        Assert.DoesNotMatch($"0123456789abcdef|{Digest}", System.Text.Encoding.UTF8.GetString(after.Encode()));
    }
}
