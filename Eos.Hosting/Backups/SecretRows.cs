using System.Collections.Immutable;
using Eos.Admin;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Operations;
using Eos.Roster;

namespace Eos.Host;

/// <summary>What a backup on a data disk leaves out: every configuration row that may hold a credential.</summary>
internal static class SecretRows
{
    /// <summary>The change log repeats the values that were set.</summary>
    private static readonly string[] Prefixes =
    [
        CapabilityKeyBook.Key,
        RosterState.RotationRow,
        AccessKeyVerbs.Rows,
        Invitations.Prefix,
        InstanceRows.Log,
    ];

    /// <summary>The value of a row without its secrets; null: the whole row is one.</summary>
    public static string? Redact(string row, string value)
    {
        if (Prefixes.Any(prefix => row.StartsWith(prefix, StringComparison.Ordinal)))
            return null;
        if (!row.StartsWith(InstanceRows.Text, StringComparison.Ordinal))
            return IsSecret(InstanceRows.NameOf(row)) ? null : value;

        var saved = ConfigText.Read(value).Where(setting => !IsSecret(InstanceRows.Split(setting.Key)));
        return ConfigText.Write(saved.ToImmutableSortedDictionary(StringComparer.Ordinal));
    }

    private static bool IsSecret((string Section, string Key) setting) =>
        setting.Section switch
        {
            PasswordRow.Section
            or ConsoleSession.Section
            or MirrorSettings.TokenSection
            or NotificationSettings.WebhookSection => true,
            VidBook.Section => setting.Key.Contains("\"key:", StringComparison.Ordinal),
            _ => setting.Key.EndsWith("s3credentials", StringComparison.Ordinal),
        };
}
