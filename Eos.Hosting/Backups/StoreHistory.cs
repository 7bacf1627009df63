using System.Text.Json;
using Eos.Instance;

namespace Eos.Host;

/// <summary>Orders the states of an instance, also across restores.</summary>
/// <param name="History">The <see cref="StoreHistory.Id"/>, or 0 before the first restore.</param>
/// <param name="Changes">The number of configuration changes.</param>
internal readonly record struct HistoryPosition(long History, ulong Changes)
{
    public static HistoryPosition Of(InstanceState state) => new(StoreHistory.Of(state)?.Id ?? 0, state.Changes);

    public bool IsAfter(HistoryPosition other) => (History, Changes).CompareTo((other.History, other.Changes)) > 0;
}

/// <summary>The row with which a restored metadata store begins a new history. Earlier releases ignore it.</summary>
/// <param name="Cluster">The id of the metadata store's group, which every restore changes.</param>
/// <param name="Id">The time of the restore in nanoseconds, which is greater than the ids of earlier histories.</param>
/// <param name="Known">The position of the backup, or of the latest summary that was applied to it.</param>
/// <param name="TokenGeneration">The token generation that was taken over from that position, or null.</param>
internal sealed record StoreHistory(string Cluster, long Id, HistoryPosition Known, string? TokenGeneration)
{
    public const string Section = InstanceState.AccountPrefix + "history";

    private const string Key = "current";

    /// <summary>Returns null if the store was never restored.</summary>
    public static StoreHistory? Of(InstanceState state) =>
        state[Section, Key] is { } row ? JsonSerializer.Deserialize<StoreHistory>(row) : null;

    /// <summary>Checks whether a summary of an earlier history knows of changes that the store has lost.</summary>
    public bool Lacks(AccountSummary summary) => summary.History != Id && summary.Position.IsAfter(Known);

    public Revision Store(Revision revision) => revision.And(Section, Key, JsonSerializer.Serialize(this));
}
