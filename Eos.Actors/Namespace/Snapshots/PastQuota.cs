using System.Text.Json;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>
/// Keeps the limits of a quota node for snapshots, in an attribute that only the directory's undo row has.
/// </summary>
internal static class PastQuota
{
    public const string Key = "sys.eos.quota";

    public static string Format(QuotaNode node) => JsonSerializer.Serialize(node.Limits.ToArray());

    public static KeyValuePair<QuotaSubject, QuotaLimit>[] Parse(string text) =>
        JsonSerializer.Deserialize<KeyValuePair<QuotaSubject, QuotaLimit>[]>(text)!;

    public static bool HasChanged(DirectoryState before, DirectoryState after) =>
        before.Self!.IsQuotaNode != after.Self!.IsQuotaNode
        || (before.Quota.Limits != after.Quota.Limits && !before.Quota.Limits.SequenceEqual(after.Quota.Limits));

    public static DirectoryRecord AddTo(DirectoryRecord record, QuotaNode node) =>
        record.IsQuotaNode ? record with { Attributes = record.Attributes.SetItem(Key, Format(node)) } : record;
}
