using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Instance;

/// <summary>
/// Names the entries of <see cref="AccountSections.Unrestored"/>. Each lists the digests of the credentials or
/// memberships that one row had before a restore, and that the backup lacked. Nobody has revoked them, so a second
/// restore may bring them back. Any change of that row supersedes them. Pure.
/// </summary>
internal static class UnrestoredRows
{
    public const int KeyLength = 6;

    private static readonly string MappingPrefix = InstanceRows.PrefixOf("vid");

    /// <summary>Checks whether a row of the metadata store is a mapping rule with a secret in its name.</summary>
    public static bool HasSecretName(string row) =>
        row.StartsWith(MappingPrefix, StringComparison.Ordinal) && row.Contains("\"key:", StringComparison.Ordinal);

    /// <summary>Returns the key of a row's entry. Rows with a secret name share one, which reveals nothing.</summary>
    public static string KeyOf(string row)
    {
        var name = HasSecretName(row) ? MappingPrefix : row;
        return Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..KeyLength];
    }

    /// <summary>Adds the removal of the entries of all rows that a revision sets, even to their old values.</summary>
    public static Revision Supersede(InstanceState state, Revision revision)
    {
        var entries = state.Section(AccountSections.Unrestored);
        if (entries.IsEmpty)
            return revision;

        return revision
            .Values.Keys.Select(InstanceRows.Split)
            .Select(name => InstanceRows.RowOf(name.Section, name.Key))
            .Concat(revision.Rows.Keys)
            .Select(KeyOf)
            .Where(entries.ContainsKey)
            .Aggregate(revision, (all, key) => all.AndRow(InstanceRows.RowOf(AccountSections.Unrestored, key), null));
    }
}
