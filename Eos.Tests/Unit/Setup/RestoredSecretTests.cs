using System.Collections.Immutable;
using System.Text.Json;
using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using Eos.Kv;
using static Eos.Tests.Support.LabInMemory;
using Backup = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests summaries and restores with backups that lack secrets, or that have format 9.</summary>
public sealed class RestoredSecretTests : RestoreLab
{
    private const string KeyRule = "https:\"key:1234\":uid";

    [Theory]
    [InlineData(AccountSections.AccessKey, "own")]
    [InlineData(VidBook.Section, KeyRule)]
    public void The_contents_of_a_data_disk_do_not_confirm_the_right_guess_of_a_secret(string section, string key)
    {
        Store.Set(VidBook.Section, KeyRule, $"{Cem}");
        var onDisk = InstanceRows.Read(1, WithoutSecrets(BackUp()));
        var (guess, summary) = (Store.State[section, key], Summarize().Entitlements!);

        Assert.Contains(Assert.Single(Entitlements.Of(Store.State, section, key, guess)), summary);
        Assert.DoesNotContain(Assert.Single(Entitlements.Of(onDisk, section, key, guess)), summary);
    }

    [Fact]
    public void The_name_of_a_key_rule_does_not_show_in_its_digest() =>
        Assert.Equal(
            UnrestoredRows.KeyOf(InstanceRows.RowOf(VidBook.Section, KeyRule)),
            UnrestoredRows.KeyOf(InstanceRows.RowOf(VidBook.Section, "https:\"key:5678\":uid"))
        );

    [Fact]
    public async Task A_second_restore_brings_back_what_the_first_backup_lacked()
    {
        var older = WithoutSecrets(BackUp());
        Lab.Admin("team join lab cem");
        Store.Set(VidBook.Section, KeyRule, $"{Cem}");
        var (complete, keys) = (BackUp(), Entitlements.Of(SigningKeys()));
        Lab.Admin("s3 key rm shared");
        var live = Live();
        await RestoreAsync(older, Summarize());
        await RestoreAsync(older, Summarize());
        Assert.Empty(Store.State.Section(AccountSections.AccessKey));

        await RestoreAsync(complete, Summarize());

        Assert.Equal(live, Live());
        Assert.Equal(keys.ToArray(), Entitlements.Of(SigningKeys()).ToArray());
        Assert.Equal(["own"], Store.State.Section(AccountSections.AccessKey).Keys);
    }

    [Fact]
    public async Task A_second_restore_revives_nothing_that_was_replaced_or_removed_after_the_first()
    {
        var older = WithoutSecrets(BackUp());
        Lab.Admin("team join lab cem");
        var complete = BackUp();
        await RestoreAsync(older, Summarize());
        Lab.Admin("team join lab cem");
        Lab.Admin("team leave lab cem");
        Lab.Admin($"s3 key add --user=ann --id=own {Secret}");
        Lab.Admin("s3 key rm own");
        Lab.Admin("user revoke bob --all");

        await RestoreAsync(complete, Summarize());

        Assert.DoesNotContain(Cem, Accounts.Team("lab")!.Members);
        Assert.Equal(["shared"], Store.State.Section(AccountSections.AccessKey).Keys);
        Assert.Equal("", Accounts.User(Bob)!.PasswordHash);
        Assert.NotNull(Lineage.Validate(Lineage.OfStored("login:pc", Bob, Store.State), Store.State));
        Assert.NotNull(Lineage.Validate(Lineage.OfStored($"password:{PasswordId}", Bob, Store.State), Store.State));
    }

    [Fact]
    public async Task A_second_restore_revives_nothing_that_a_late_node_knew_to_be_revoked()
    {
        var complete = BackUp();
        Lab.Admin("user invite cem");
        var outdated = Summarize();
        Lab.Admin("s3 key rm own");
        var late = Summarize();
        await RestoreAsync(WithoutSecrets(complete), outdated);
        await StartNodeAsync(late);

        await RestoreAsync(complete, Summarize());

        Assert.Equal(["shared"], Store.State.Section(AccountSections.AccessKey).Keys);
    }

    [Fact]
    public async Task Nothing_of_format_10_is_stored_before_the_upgrade_is_finished()
    {
        var backup = BackUpAtFormat9();
        var summary = Summarize();
        Lab.Admin("s3 key rm own");
        var delta = AccountSummaryDelta.EmptyFor(summary).With(Store.LastEdits, Store.State, summary);
        Lab.Admin("user disable ann");
        Assert.Equal("Cluster Changes Ids Disabled Time Shares Suspended", FieldsOf(summary.Encode()));
        Assert.Equal("Base Changes Ids Shares Suspensions", FieldsOf(delta.Encode()));

        await RestoreAsync(backup, Summarize());

        Assert.True(Accounts.IsDisabled(Ann));
        Assert.All(BackUp().Keys.Except(backup.Keys), row => Assert.StartsWith(InstanceRows.Log, row));

        static string FieldsOf(byte[] json) =>
            string.Join(' ', JsonElement.Parse(json).EnumerateObject().Select(field => field.Name));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_from_before_the_upgrade_loses_only_what_was_revoked(bool isNodeLate)
    {
        var backup = BackUpAtFormat9();
        WriteRows(Revision.None.AndRow(SystemConfiguration.FormatKey, "10"));
        AddDigestKey();
        Lab.Admin("s3 key rm own");
        var (summary, live) = (Summarize(), Live());

        await RestoreAsync(backup, isNodeLate ? [] : [summary]);
        await StartNodeAsync(summary);

        Assert.Equal(live, Live());
        Assert.NotNull(Summarize().Entitlements);
    }

    private static Backup WithoutSecrets(Backup backup) =>
        backup
            .Select(row => (row.Key, Value: SecretRows.Redact(row.Key, row.Value)))
            .Where(row => row.Value is not null)
            .ToImmutableSortedDictionary(row => row.Key, row => row.Value!, StringComparer.Ordinal);

    private Backup BackUpAtFormat9()
    {
        WriteRows(Revision.None.AndRow(SystemConfiguration.FormatKey, "9").AndRow(DigestKey.Row, null));
        return BackUp();
    }
}
