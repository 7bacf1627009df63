using System.Collections.Immutable;
using System.Text.Json;
using Eos.Instance;

namespace Eos.Identity;

/// <summary>
/// The facts about accounts that a restore must not undo. Nodes store them outside the metadata store. Pure.
/// </summary>
/// <param name="Cluster">The id of the metadata store's group, which every restore changes.</param>
/// <param name="Changes">The number of configuration changes when the summary was made.</param>
/// <param name="Ids">The uids and gids that were ever assigned.</param>
/// <param name="Disabled">The uids of the users who are disabled, removed, or lost in a restore.</param>
internal sealed record AccountSummary(
    string Cluster,
    ulong Changes,
    ImmutableArray<uint> Ids,
    ImmutableArray<uint> Disabled
)
{
    public static AccountSummary Of(InstanceState instance, string cluster)
    {
        var accounts = AccountTable.Of(instance);
        ImmutableArray<uint> ids = [.. accounts.UsedIds.Order()];
        var disabled = ids.Where(id => accounts.IsDisabled(id) || accounts.IsLost(id));
        return new(cluster, instance.Changes, ids, [.. disabled]);
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static AccountSummary? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var summary = JsonSerializer.Deserialize<AccountSummary>(bytes);
            return summary is { Ids.IsDefault: false, Disabled.IsDefault: false } ? summary : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this);

    public bool HasSameAccounts(AccountSummary other) =>
        Ids.SequenceEqual(other.Ids) && Disabled.SequenceEqual(other.Disabled);

    /// <summary>
    /// Reserves the ids and disables the users again if the configuration was rolled back. A removed user is only
    /// disabled, because the restore may be meant to undo the removal.
    /// </summary>
    public Revision ReapplyTo(InstanceState now, string cluster)
    {
        if (cluster == Cluster && now.Changes >= Changes)
            return Revision.None;

        var accounts = AccountTable.Of(now);
        var revived = accounts.Users.Where(user => !user.IsDisabled && Disabled.Contains(user.Uid)).ToList();
        var reserved = accounts.Reserve(Ids);
        if (revived.Count == 0)
            return reserved;

        var note = $"after a restore, disable {string.Join(' ', revived.Select(user => user.Name))}";
        return revived.Aggregate(reserved with { Note = note }, (revision, user) =>
            AccountTable.Store(revision, user with { IsDisabled = true })
        );
    }
}
