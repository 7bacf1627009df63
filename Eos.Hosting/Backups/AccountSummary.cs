using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host;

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
    /// <summary>The time at which the summary was made, in Unix seconds.</summary>
    public long Time { get; init; }

    /// <inheritdoc cref="HistoryPosition.History"/>
    public long History { get; init; }

    [JsonIgnore]
    public HistoryPosition Position => new(History, Changes);

    /// <summary>The digests of all entitlements and signing keys, or null before format 10.</summary>
    public ImmutableHashSet<string>? Entitlements { get; init; }

    /// <inheritdoc cref="Revocations.In"/>
    public ImmutableDictionary<string, string> Revoked { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The value of <c>space.token.generation</c>, or null if it was not set.</summary>
    public string? TokenGeneration { get; init; }

    /// <summary>The shares that existed at <see cref="Time"/>.</summary>
    public ImmutableArray<string> Shares { get; init; } = [];

    /// <summary>The suspended users, by uid.</summary>
    public ImmutableDictionary<uint, Suspension> Suspended { get; init; } = ImmutableDictionary<uint, Suspension>.Empty;

    /// <summary>The shares that have ended since, according to an <see cref="AccountSummaryDelta"/>.</summary>
    [JsonIgnore]
    public ImmutableHashSet<string> EndedShares { get; init; } = [];

    /// <param name="signingKeys">The digests of the signing keys.</param>
    public static AccountSummary Of(
        InstanceState instance,
        string cluster,
        Instant now,
        params IEnumerable<string> signingKeys
    )
    {
        var accounts = AccountTable.Of(instance);
        ImmutableArray<uint> ids = [.. accounts.UsedIds.Order()];
        var disabled = ids.Where(id => accounts.IsDisabled(id) || accounts.IsLost(id));
        var summary = new AccountSummary(cluster, instance.Changes, ids, [.. disabled])
        {
            Time = now.Seconds,
            Suspended = accounts
                .UsersWithRemoved.Where(user => user.Suspension != Suspension.None)
                .ToImmutableDictionary(user => user.Uid, user => user.Suspension),
            Shares = [.. ShareTable.Of(instance).All.Select(VersionOf).Order(StringComparer.Ordinal)],
        };
        if (DigestKey.In(instance) is null)
            return summary;

        return summary with
        {
            History = HistoryPosition.Of(instance).History,
            Entitlements = [.. Host.Entitlements.In(instance), .. signingKeys],
            Revoked = Revocations.In(instance),
            TokenGeneration = Revocations.TokenGenerationIn(instance).Value,
        };
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static AccountSummary? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var summary = JsonSerializer.Deserialize<AccountSummary>(bytes);
            return
                summary
                    is {
                        Ids.IsDefault: false,
                        Disabled.IsDefault: false,
                        Shares.IsDefault: false,
                        Suspended: not null,
                        Revoked: not null
                    }
                ? summary
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Writes only the fields of format 9, unless the summary has entitlements.</summary>
    public byte[] Encode() =>
        Entitlements is null
            ? JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    Cluster,
                    Changes,
                    Ids,
                    Disabled,
                    Time,
                    Shares,
                    Suspended,
                }
            )
            : JsonSerializer.SerializeToUtf8Bytes(this);

    /// <summary>Checks whether the ids, user states and shares of this summary are valid after the edits.</summary>
    public bool Survives(IEnumerable<RowEdit> edits) => edits.All(Survives);

    /// <summary>
    /// Reserves the ids, disables the users and ends the shares again after a restore. A removed
    /// user is only disabled, because the restore may be meant to undo the removal. Suspensions follow in further
    /// changes, until one has no values.
    /// </summary>
    public Revision ReapplyTo(InstanceState now)
    {
        var accounts = AccountTable.Of(now);
        var disabled = Disabled.ToHashSet();
        var revived = accounts.Users.Where(user => !user.IsDisabled && disabled.Contains(user.Uid)).ToList();
        var reserved = EndShares(accounts.Reserve(Ids), now);
        if (revived.Count == 0)
            return Suspend(reserved, now);

        var note = $"after a restore, disable {string.Join(' ', revived.Select(user => user.Name))}";
        return revived.Aggregate(reserved with { Note = note }, (revision, user) =>
            AccountTable.Store(revision, user with { IsDisabled = true })
        );
    }

    public static string VersionOf(Share share) => $"{share.Id} {share.Created} {share.IsWritable}";

    /// <summary>Checks whether the edit of a user's row changes the group, or whether the user is locked out.</summary>
    public static bool ChangesStatus(RowEdit edit) => StatusOf(edit.Before) != StatusOf(edit.After);

    private static (uint Gid, bool IsDisabled, Suspension Suspension)? StatusOf(string? row) =>
        row is not null && AccountTable.ParseUser(row) is var user
            ? (user.Gid, user.IsDisabled || user.IsRemoved, user.Suspension)
            : null;

    /// <remarks>A restore leaves newer shares alone. But a summary without shares may have no file yet.</remarks>
    private bool Survives(RowEdit edit) =>
        edit switch
        {
            { Section: AccountSections.User } => !ChangesStatus(edit),
            { Section: AccountSections.Team or AccountSections.Reserved } => edit
                is { Before: not null, After: not null },
            { Section: not AccountSections.Share } => true,
            { Before: null, After: { } added } => !Shares.IsEmpty && Share.Parse(new(edit.Key, added)).Created > Time,
            { Before: { } old, After: { } row } => VersionOf(Share.Parse(new(edit.Key, old)))
                == VersionOf(Share.Parse(new(edit.Key, row))),
            _ => false,
        };

    /// <summary>
    /// Suspends the next users again. One who did not follow the provider in the backup is disabled instead, because
    /// the backup's format may have no suspensions.
    /// </summary>
    private Revision Suspend(Revision revision, InstanceState now)
    {
        var revived = AccountTable
            .Of(now)
            .Users.Where(user => user.Suspension == Suspension.None && Suspended.ContainsKey(user.Uid))
            .Where(user => user.FollowedSubject is not null || !user.IsDisabled)
            .Take(SuspensionRules.MaxChanged)
            .ToList();
        var note = $"after a restore, lock out the suspended {string.Join(' ', revived.Select(user => user.Name))}";
        return revived.Aggregate(revision, (all, user) =>
            AccountTable.Store(
                all with
                {
                    Note = note,
                },
                user.FollowedSubject is null
                    ? user with
                    {
                        IsDisabled = true,
                    }
                    : user with
                    {
                        Suspension = Suspended[user.Uid],
                    }
            )
        );
    }

    /// <summary>Ends the shares that were removed or changed. An outdated summary leaves newer shares alone.</summary>
    private Revision EndShares(Revision revision, InstanceState now)
    {
        var known = Shares.ToHashSet();
        return ShareTable
            .Of(now)
            .All.Where(share =>
                share.Created <= Time ? !known.Contains(VersionOf(share)) : EndedShares.Contains(VersionOf(share))
            )
            .Aggregate(revision, (all, share) => all.And(ShareTable.Section, share.Id, null));
    }
}
