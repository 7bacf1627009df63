using System.Collections.Immutable;
using Eos.Admin;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Operations;
using Eos.Roster;

namespace Eos.Host;

/// <summary>Removes credentials from the configuration rows of backups that are stored on data disks.</summary>
internal static class SecretRows
{
    /// <summary>The prefixes of omitted rows. The change log is omitted because it repeats setting values.</summary>
    private static readonly string[] Prefixes =
    [
        CapabilityKeyBook.Key,
        RosterState.RotationRow,
        AccessKeyVerbs.Rows,
        IssuedToken.Rows,
        Invitations.Prefix,
        InstanceRows.Log,
    ];

    /// <summary>Returns a row's value without its secrets, or null if the whole row is secret.</summary>
    public static string? Redact(string row, string value)
    {
        if (Prefixes.Any(prefix => row.StartsWith(prefix, StringComparison.Ordinal)))
            return null;
        if (InstanceRows.NameOf(row).Section == AccountTable.UserSection)
            return AccountTable.RedactUser(value);
        if (InstanceRows.NameOf(row).Section == ShareTable.Section)
            return Share.Parse(new(row, value)).HasPassword ? null : value;
        if (!row.StartsWith(InstanceRows.Text, StringComparison.Ordinal))
            return IsSecret(InstanceRows.NameOf(row)) ? null : value;

        var saved = ConfigText.Read(value).Where(setting => !IsSecret(InstanceRows.Split(setting.Key)));
        return ConfigText.Write(saved.ToImmutableSortedDictionary(StringComparer.Ordinal));
    }

    private static bool IsSecret((string Section, string Key) setting) =>
        setting.Section switch
        {
            PasswordRow.Section
            or DigestKey.Section
            or ConsoleSession.Section
            or AccountTable.LoginSection
            or Lineage.OriginSection
            or MirrorSettings.TokenSection
            or NotificationSettings.TokenSection
            or NotificationSettings.WebhookSection => true,
            VidBook.Section => UnrestoredRows.HasSecretName(InstanceRows.RowOf(setting.Section, setting.Key)),
            _ => setting.Key.EndsWith("s3credentials", StringComparison.Ordinal),
        };
}
