using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Eos.Instance;

namespace Eos.Identity;

/// <summary>The changes since an <see cref="AccountSummary"/>, so that a large one is rarely written.</summary>
/// <param name="Base">Identifies the summary.</param>
/// <param name="Changes">The number of configuration changes at the last edit.</param>
/// <param name="Ids">Whether each changed id is now that of a disabled, removed or lost user.</param>
/// <param name="Shares">Whether each changed version of a share now exists.</param>
internal sealed record AccountSummaryDelta(
    string Base,
    ulong Changes,
    ImmutableDictionary<uint, bool> Ids,
    ImmutableDictionary<string, bool> Shares
)
{
    /// <summary>A summary is written again when its delta has reached this percentage of its size.</summary>
    private const int MaxPercent = 1;

    /// <summary>The suspension that each changed user now has.</summary>
    public ImmutableDictionary<uint, Suspension> Suspensions { get; init; } =
        ImmutableDictionary<uint, Suspension>.Empty;

    public static AccountSummaryDelta EmptyFor(AccountSummary summary) =>
        new(
            NameOf(summary),
            summary.Changes,
            ImmutableDictionary<uint, bool>.Empty,
            ImmutableDictionary<string, bool>.Empty
        );

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static AccountSummaryDelta? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return
                JsonSerializer.Deserialize<AccountSummaryDelta>(bytes)
                    is { Ids: not null, Shares: not null, Suspensions: not null } delta
                ? delta
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this);

    public bool IsTooLargeFor(AccountSummary summary) =>
        100L * (Ids.Count + Shares.Count) > MaxPercent * (summary.Ids.Length + summary.Shares.Length);

    /// <summary>Adds the edits that have led to a state. Returns this delta if none of them matters.</summary>
    public AccountSummaryDelta With(IEnumerable<RowEdit> edits, InstanceState state, AccountSummary summary)
    {
        var accounts = AccountTable.Of(state);
        var next = this;
        foreach (var edit in edits.Where(edit => !summary.Survives([edit])))
        foreach (var (row, isPresent) in edit.Steps)
        {
            next = next with { Changes = state.Changes };
            if (edit.Section == AccountSections.Share)
            {
                var version = AccountSummary.VersionOf(Share.Parse(new(edit.Key, row)));
                next = next with { Shares = next.Shares.SetItem(version, isPresent) };
                continue;
            }

            var own = uint.Parse(edit.Key, CultureInfo.InvariantCulture);
            uint[] ids = edit.Section == AccountSections.User ? [own, AccountTable.ParseUser(row).Gid] : [own];
            foreach (var id in ids)
                next = next with { Ids = next.Ids.SetItem(id, accounts.IsDisabled(id) || accounts.IsLost(id)) };
            if (edit.Section == AccountSections.User)
                next = next with
                {
                    Suspensions = next.Suspensions.SetItem(own, accounts.User(own)?.Suspension ?? default),
                };
        }

        return next;
    }

    /// <summary>Returns the summary with these changes, or unchanged if they belong to another one.</summary>
    public AccountSummary ApplyTo(AccountSummary summary) =>
        Base != NameOf(summary)
            ? summary
            : summary with
            {
                Changes = Changes,
                Ids = [.. summary.Ids.Union(Ids.Keys)],
                Disabled = [.. summary.Disabled.Union(Ids.Keys).Where(id => Ids.GetValueOrDefault(id, true))],
                Shares = [.. summary.Shares.Union(Shares.Keys).Where(share => Shares.GetValueOrDefault(share, true))],
                Suspended = summary
                    .Suspended.SetItems(Suspensions)
                    .Where(user => user.Value != Suspension.None)
                    .ToImmutableDictionary(),
                EndedShares = [.. Shares.Keys.Where(share => !Shares[share])],
            };

    private static string NameOf(AccountSummary summary) => $"{summary.Cluster} {summary.Changes} {summary.Time}";
}
