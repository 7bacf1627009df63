using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>A home or a team's directory, for which snapshots hold files.</summary>
/// <param name="Kind">"home", "team", or "other" for the rest of the tree.</param>
internal sealed record HistoryHolder(string Kind, string Name, string Path, Owner Owner)
{
    public static readonly HistoryHolder Other = new("other", "", "", default);

    public static HistoryHolder Of(Account user) => new("home", user.Name, user.Home, new(user.Uid, user.Gid));

    public static HistoryHolder Of(Team team) => new("team", team.Name, team.Directory, new(0, team.Gid));

    public override string ToString() => Kind == "team" ? $"the directory of team {Name}" : $"the home of {Name}";
}

/// <summary>The preserved files of one holder.</summary>
/// <param name="Bytes">The sum of the file sizes.</param>
internal sealed record HeldHistory(HistoryHolder Holder, ulong Files, ulong Bytes, ulong Physical)
{
    /// <summary>The physical bytes that count against the holder's quota.</summary>
    public ulong Excess { get; init; }

    /// <summary>The id of the holder's quota node, or 0 if it was not charged.</summary>
    public ulong Node { get; init; }

    /// <summary>The physical bytes by the range of snapshots that can show them. Some files may be in none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableDictionary<string, ulong>? Spans { get; init; }
}

/// <summary>The space that a tree's snapshots hold.</summary>
/// <param name="MeasuredAt">The time of the figures, in Unix seconds.</param>
/// <param name="Holders">The holders with an excess, and then the largest.</param>
/// <param name="Exclusive">By epoch, the size of the preserved files that only that snapshot shows.</param>
internal sealed record HistoryReport(
    long MeasuredAt,
    ImmutableArray<HeldHistory> Holders,
    ImmutableDictionary<ulong, ulong> Exclusive
)
{
    public const int MaxHolders = 500;

    private static readonly HistoryReport Empty = new(0, [], ImmutableDictionary<ulong, ulong>.Empty);

    /// <summary>Selects the holders that a report lists.</summary>
    public static ImmutableArray<HeldHistory> Largest(IEnumerable<HeldHistory> holders) =>
        [
            .. holders
                .Where(held => held.Files > 0)
                .OrderByDescending(held => (held.Excess, held.Bytes))
                .Take(MaxHolders),
        ];

    public static async Task<HistoryReport> ReadAsync(IOperationContext context, DirectoryId mark) =>
        await TreeRows.ReadAsync<HistoryReport>(context, mark, TreeRows.History) ?? Empty;
}
