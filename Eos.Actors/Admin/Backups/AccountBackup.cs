using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Roster;
using Eos.Views;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Exports the accounts, credentials, shares and settings of an instance, and loads them into a new one. Whatever
/// names a node, a disk or a directory id is left out, because the new instance has its own.
/// </summary>
internal static class AccountBackup
{
    /// <summary>The sections in the order of loading. Revocations precede the credentials that they end.</summary>
    private static readonly string[] Sections =
    [
        BackupOrigins.Section,
        AccessBook.Section,
        AccountSections.Revoked,
        AccountSections.Origin,
        AccountSections.Reserved,
        ViewConfiguration.Section,
        DefaultReplicas.Section,
        RecycleBin.Section,
        VidBook.Section,
        "network",
        "map",
        "route",
        "io",
        NotificationSettings.TokenSection,
        NotificationSettings.WebhookSection,
        AccountSections.SignOn,
        AccountSections.SignOnDate,
        AccountSections.User,
        AccountSections.Team,
        AccountSections.TeamLink,
        AccountSections.TrustRule,
        AccountSections.Login,
        AccountSections.Password,
        AccountSections.AccessKeyViewers,
        AccountSections.AccessKeyUse,
        AccountSections.CredentialUse,
        AccountSections.AccessKey,
        AccountSections.LeftShare,
        AccountSections.Share,
    ];

    /// <summary>The section of the rows under <see cref="IssuedToken.Rows"/>, which the state does not hold.</summary>
    private const string Tokens = "issued-token";

    /// <summary>Answers with a <see cref="Header"/>, and then one line for each value.</summary>
    public static AdminVerdict Export(AdminFacts f) => Look(IssuedToken.Rows, tokens => new Consult(roster =>
        {
            var highestId = AccountTable.Of(f.Instance).UsedIds.Max;
            var key = CapabilityKeyText.Write(roster.SigningKeys! with { Previous = null });
            var values =
                from section in Sections
                from row in f.Instance.Section(section)
                where IsPortable(section, row.Key, f.Settings.Instance)
                select new Value(section, row.Key, row.Value);
            var issued = tokens.Select(row => new Value(Tokens, row.Key[IssuedToken.Rows.Length..], row.Value));
            var header = new Header(BackupDirectory.CurrentFormat, f.Settings.Instance, roster.Store!, highestId, key);
            return Say([BackupJson.Write(header), .. values.Concat(issued).Select(BackupJson.Write)]);
        }));

    /// <summary>
    /// Loads the values that follow the header in the arguments. With the option <c>last</c>, it also takes over the
    /// signing key, so that tokens and links work again, and answers with its id.
    /// </summary>
    public static AdminVerdict Import(AdminFacts f)
    {
        Header header;
        List<Value> values;
        try
        {
            header = BackupJson.Read<Header>(f.Word(0));
            values = [.. f.Request.Arguments.Skip(1).Select(BackupJson.Read<Value>)];
        }
        catch (EosException damaged)
        {
            return Refuse(damaged.Why, damaged.Message);
        }

        if (Validate(header, values, f) is { } invalid)
            return Refuse(Errno.Invalid, invalid);
        if (!f.Has("last"))
            return Change(now => Load(now, header, values, BackupOrigins.Incomplete));

        return new Consult(roster =>
        {
            // Requests with the replaced key may be on their way, so it stays valid until the next rotation.
            var replaced = roster.SigningKeys!.Current;
            var id = replaced.Id + 1;
            var secret = CapabilityKeyText.Read(header.SigningKey!)!.Current.Secret;
            var keys = new CapabilityKeys(new(id, secret), replaced);
            return Change(
                now =>
                    Load(now, header, values, $"{header.HighestId}")
                        .AndRow(CapabilityKeyBook.Key, CapabilityKeyText.Write(keys))
                        .AndRow(RosterState.RotationRow, null),
                $"{id}"
            );
        });
    }

    private static string? Validate(Header header, List<Value> values, AdminFacts f)
    {
        if (header.Format != BackupDirectory.CurrentFormat)
            return $"this is not the file {BackupNames.Accounts} of a backup, or it is from a later release";
        if (header.Instance != f.Settings.Instance)
            return $"the backup is of the instance '{PlainText.OneLine(header.Instance)}'; create one of that name";
        if (CapabilityKeyText.Read(header.SigningKey ?? "") is null)
            return "the signing key in the backup is damaged";
        return values.TrueForAll(value =>
            value.Section == Tokens
            || (Sections.Contains(value.Section) && IsPortable(value.Section, value.Key, header.Instance))
        )
            ? null
            : "the backup has a setting that cannot be restored";
    }

    private static Revision Load(InstanceState now, Header header, List<Value> values, string origin)
    {
        var isContinued = now[BackupOrigins.Section, header.Store] == BackupOrigins.Incomplete;
        if (!isContinued && (!AccountTable.Of(now).IsEmpty || BackupOrigins.Any(now)))
            return Revision.Refuse(
                Errno.Exists,
                "this instance has had users or teams; accounts can only be restored into a new one"
            );

        var first = Revision.None with { Note = "restore accounts from a backup" };
        return values
            .Aggregate(first, (all, value) => value.Section switch
                {
                    Tokens => all.AndRow(IssuedToken.Rows + value.Key, value.Text),
                    AccountSections.AccessKey => all.AndRow(InstanceRows.AccessKeys + value.Key, value.Text),
                    AccountSections.Share => all.And(value.Section, value.Key, Unbind(value)),
                    _ => all.And(value.Section, value.Key, value.Text),
                })
            .And(BackupOrigins.Section, header.Store, origin);
    }

    /// <summary>The id of a shared entry would name another one here. The restore of the entry sets it.</summary>
    private static string Unbind(Value share) =>
        (Share.Parse(new(share.Key, share.Text)) with { Entry = SharedEntry.Unrestored }).Write();

    /// <summary>Of the settings for spaces, groups and nodes, only those of spaces apply to other machines.</summary>
    private static bool IsPortable(string section, string key, string instance) =>
        section != ViewConfiguration.Section
        || key.StartsWith(
            ViewConfiguration.KeyOf(instance, ViewConfiguration.Space, "", "").TrimEnd('#'),
            StringComparison.Ordinal
        );

    /// <param name="HighestId">The highest uid or gid that the instance has assigned.</param>
    private sealed record Header(int Format, string Instance, string Store, uint HighestId, string? SigningKey);

    private sealed record Value(string Section, string Key, string Text);
}
