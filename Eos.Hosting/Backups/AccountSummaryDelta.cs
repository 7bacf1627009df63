using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Identity;
using Eos.Instance;

namespace Eos.Host;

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

    /// <summary>Whether each changed entitlement now exists.</summary>
    public ImmutableDictionary<string, bool> Entitlements { get; init; } = ImmutableDictionary<string, bool>.Empty;

    /// <summary>The changed rows of <see cref="AccountSummary.Revoked"/>. Null stands for a removed one.</summary>
    public ImmutableDictionary<string, string?> Revoked { get; init; } = ImmutableDictionary<string, string?>.Empty;

    [JsonIgnore]
    public int Count => Ids.Count + Shares.Count + Entitlements.Count + Revoked.Count;

    /// <summary>Checks whether a delta can record an edit. Otherwise a new summary is needed.</summary>
    public static bool CanRecord(RowEdit edit) =>
        edit.Section is not (StoreHistory.Section or DigestKey.Section or AccountSections.Unrestored)
        && !Revocations.IsTokenGeneration(edit.Section, edit.Key);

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
                    is {
                        Ids: not null,
                        Shares: not null,
                        Suspensions: not null,
                        Entitlements: not null,
                        Revoked: not null
                    } delta
                ? delta
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Writes only the fields of format 9, unless the others have entries.</summary>
    public byte[] Encode() =>
        Entitlements.IsEmpty && Revoked.IsEmpty
            ? JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    Base,
                    Changes,
                    Ids,
                    Shares,
                    Suspensions,
                }
            )
            : JsonSerializer.SerializeToUtf8Bytes(this);

    public bool IsTooLargeFor(AccountSummary summary) =>
        100L * Count
        > MaxPercent
            * (summary.Ids.Length + summary.Shares.Length + summary.Revoked.Count + (summary.Entitlements?.Count ?? 0));

    /// <summary>Adds the edits that have led to a state. Returns this delta if none of them matters.</summary>
    public AccountSummaryDelta With(ImmutableArray<RowEdit> edits, InstanceState state, AccountSummary summary)
    {
        var accounts = AccountTable.Of(state);
        var next = summary.Entitlements is null
            ? this
            : edits.Aggregate(this, (delta, edit) => delta.WithAccess(edit, state));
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
                Entitlements = summary
                    .Entitlements?.Except(Entitlements.Keys)
                    .Union(Entitlements.Keys.Where(digest => Entitlements[digest])),
                Revoked = Revoked.Aggregate(summary.Revoked, (all, row) =>
                    row.Value is null ? all.Remove(row.Key) : all.SetItem(row.Key, row.Value)
                ),
            };

    private AccountSummaryDelta WithAccess(RowEdit edit, InstanceState state)
    {
        var changes = state.Changes;
        if (Revocations.Contains(edit.Section, edit.Key))
            return this with { Changes = changes, Revoked = Revoked.SetItem($"{edit.Section}:{edit.Key}", edit.After) };

        var after = Host.Entitlements.Of(state, edit.Section, edit.Key, edit.After).ToHashSet();
        var changed = Host.Entitlements.Of(state, edit.Section, edit.Key, edit.Before).ToHashSet();
        changed.SymmetricExceptWith(after);
        if (changed.Count == 0)
            return this;

        var entries = changed.Select(digest => KeyValuePair.Create(digest, after.Contains(digest)));
        return this with { Changes = changes, Entitlements = Entitlements.SetItems(entries) };
    }

    private static string NameOf(AccountSummary summary) => $"{summary.Cluster} {summary.Changes} {summary.Time}";
}
