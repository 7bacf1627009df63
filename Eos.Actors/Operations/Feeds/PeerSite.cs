using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>A user as the other site sees it: without credentials, email address and administrator's rights.</summary>
/// <remarks>Defaults are omitted, because a mirror of format 7 gets all users in one message.</remarks>
internal sealed record PeerUser(string Name, uint Uid, uint Gid)
{
    public string Home { get; init; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDisabled { get; init; }

    /// <summary>Whether the user is disabled only because that site follows the account from another.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsPromotion { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRemoved { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOwnGroup { get; init; }
}

/// <summary>What a site tells the mirrors of its trees about itself. Includes removed users and teams.</summary>
/// <param name="Store">The id of the site's metadata store.</param>
internal sealed record PeerSite(
    string Store,
    string Instance,
    ImmutableArray<PeerUser> Users,
    ImmutableArray<Team> Teams
)
{
    private static readonly ConditionalWeakTable<AccountTable, Encoded> Cache = [];

    /// <summary>Whether the site describes earlier S3 versions and delete markers.</summary>
    public bool HasHistory { get; init; }

    [JsonIgnore]
    public string Digest { get; init; } = "";

    /// <summary>Returns the teams and the users' private groups.</summary>
    public IEnumerable<(uint Gid, string Name, bool IsRemoved)> Groups() =>
        Teams
            .Select(team => (team.Gid, team.Name, team.IsRemoved))
            .Concat(Users.Where(user => user.HasOwnGroup).Select(user => (user.Gid, user.Name, user.IsRemoved)))
            .OrderBy(group => group.IsRemoved)
            .DistinctBy(group => group.Gid);

    /// <summary>Returns the JSON text that describes this site, and its digest.</summary>
    public static (string Text, string Digest) Encode(InstanceState state, string store, string instance)
    {
        var accounts = AccountTable.Of(state);
        if (Cache.TryGetValue(accounts, out var known) && (known.Store, known.Instance) == (store, instance))
            return (known.Text, known.Digest);

        var users = accounts.UsersWithRemoved.Select(user => new PeerUser(user.Name, user.Uid, user.Gid)
        {
            Home = user.Home,
            IsDisabled = user.IsDisabled || user.Suspension != Suspension.None, // Or a failover would lift it.
            AwaitsPromotion = user.AwaitsPromotion,
            IsRemoved = user.IsRemoved,
            HasOwnGroup = user.HasOwnGroup,
        });
        var text = JsonSerializer.Serialize(
            new PeerSite(store, instance, [.. users], [.. accounts.TeamsWithRemoved]) { HasHistory = true }
        );
        known = new(store, instance, text, MirrorKeys.Digest(text));
        Cache.AddOrUpdate(accounts, known);
        return (known.Text, known.Digest);
    }

    public static PeerSite Parse(string text) =>
        JsonSerializer.Deserialize<PeerSite>(text)! with
        {
            Digest = MirrorKeys.Digest(text),
        };

    private sealed record Encoded(string Store, string Instance, string Text, string Digest);
}

/// <summary>The changes of its former source that a promoted mirror had applied.</summary>
/// <param name="Cursor">The position in the former source's feed.</param>
/// <param name="Missing">The names before that position that were not copied, by the source's directory ids.</param>
/// <param name="HasHistory">Whether the mirror had the earlier S3 versions.</param>
internal sealed record AppliedChanges(string Cursor, ImmutableArray<AppliedChanges.Entry> Missing, bool HasHistory)
{
    /// <summary>The pseudo name that stands for a directory's listing.</summary>
    public const string Listing = "/";

    private const int MaxMissing = 1000;

    /// <summary>Returns null if the tree was never a mirror, or lacked entries that it cannot name.</summary>
    public static async Task<AppliedChanges?> ReadAsync(IOperationContext context, DirectoryId top)
    {
        var status = await TreeRows.ReadAsync<MirrorStatus>(context, top, TreeRows.Mirror);
        if (status is not { NeedsWalk: false, Cursor.Length: > 0 })
            return null;
        var prefix = TreeRows.Key(top, TreeRows.Failures);
        if (await context.ReadRowsAsync(TreeRows.Index, prefix, default, MaxMissing) is not { More: false } failures)
            return null;

        var names = failures.Rows.Select(row => TreeRows.NameOf(row.Key.Span)).ToList();
        return names.Exists(name => name.Name == Listing)
            ? null
            : new(
                status.Cursor,
                [.. names.Select(name => new Entry(name.Directory.Value, name.Name))],
                status.Details is { HasHistory: true }
            );
    }

    public static AppliedChanges? Parse(string text) =>
        text.Length > 0 ? JsonSerializer.Deserialize<AppliedChanges>(text) : null;

    public override string ToString() => JsonSerializer.Serialize(this);

    internal sealed record Entry(ulong Directory, string Name);
}
