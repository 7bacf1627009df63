using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Kv.SystemProtocol;

namespace Eos.Operations;

/// <summary>
/// What the master stores about trees, in an index that every gateway reads. The keys never change.
/// <code>
///   key                          value
///   tree, k                      a <see cref="KeeperStatus"/>
///   tree, m                      a <see cref="MirrorStatus"/>
///   tree, d, source directory    the directory here, and the walk that has completed it
///   tree, l, key                 a name here of a file with hard links
///   tree, f, source directory, name    why it was not copied; empty if it waits for its turn
///   bucket, n                    a <see cref="NotifierStatus"/>
///   snapshot mark, s             a <see cref="HistoryReport"/>
///   snapshot mark, c             a <see cref="SweepProgress"/>
///   snapshot mark, p, h, u or x  see <see cref="HistoryLedger"/>
/// </code>
/// </summary>
internal static class TreeRows
{
    public const string Index = "trees";

    public const char Keeper = 'k',
        Mirror = 'm',
        Directories = 'd',
        Links = 'l',
        Failures = 'f',
        History = 's',
        Sweep = 'c',
        CountedFiles = 'p',
        Holders = 'h',
        Uncharged = 'u',
        Exclusive = 'x',
        Notifier = 'n';

    public static byte[] Key(DirectoryId top, char kind) => [.. NamespaceIndex.Key(top), (byte)kind];

    public static byte[] Key(DirectoryId top, char kind, TreeName name) =>
        [.. Key(top, kind), .. NamespaceIndex.Key(name.Directory), .. Encoding.UTF8.GetBytes(name.Name), 0];

    public static TreeName NameOf(ReadOnlySpan<byte> key) =>
        new(NamespaceIndex.DirectoryOf(key[9..]), Encoding.UTF8.GetString(key[17..^1]));

    /// <summary>Returns an operation that stores a row, or deletes it if the value is null.</summary>
    public static IndexOp Write<T>(byte[] key, T? value) =>
        value is null
            ? new(Index, key, IndexChange.Delete, default, 0)
            : new(Index, key, IndexChange.Set, ServiceRows.Encode(value), 0);

    public static Task<T?> ReadAsync<T>(IOperationContext context, DirectoryId top, char kind)
        where T : class => ReadAsync<T>(context, Key(top, kind));

    public static async Task<T?> ReadAsync<T>(IOperationContext context, byte[] key)
        where T : class =>
        await context.ReadRowsAsync(Index, key, default, 1) is { Rows: [var row] } && row.Key.Length == key.Length
            ? ServiceRows.Decode<T>(row)
            : null;
}

/// <param name="Number">The <see cref="TreeSettings.Number"/> that this status is for.</param>
/// <param name="Cursor">The last change whose directories have been marked with their tree.</param>
internal sealed record KeeperStatus(ulong Number, ulong Cursor)
{
    /// <summary>The directory that is being marked, or 0.</summary>
    public ulong Marking { get; init; }

    /// <summary>The reason why the directory cannot be a tree.</summary>
    public string Error { get; init; } = "";
}

/// <param name="Cursor">The last change that was delivered to all webhooks.</param>
internal sealed record NotifierStatus(string Cursor)
{
    /// <summary>The cursor of each webhook, or null if only <see cref="Cursor"/> is stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Webhooks { get; init; }

    public string Error { get; init; } = "";

    /// <summary>When deliveries began to fail, and when events were last lost, in Unix seconds.</summary>
    public long FailingSince { get; init; }

    /// <inheritdoc cref="FailingSince"/>
    public long LostAt { get; init; }

    public NotifierStatus WithError(string error, Instant now) =>
        this with
        {
            Error = error,
            FailingSince = FailingSince > 0 ? FailingSince : now.Seconds,
        };
}

/// <summary>The configuration of a mirror's source site.</summary>
/// <param name="Number">Incremented by each <c>follow</c>, which starts with a non-destructive walk.</param>
internal sealed record MirrorSettings(ImmutableArray<string> Endpoints, string Path, ulong Number)
{
    /// <summary>The sections, keyed by tree id. The token has its own, because backups on data disks omit it.</summary>
    public const string Section = InstanceState.AccountPrefix + "mirror",
        TokenSection = Section + "-token";

    /// <summary>A certificate authority to trust in addition to the system's, in PEM format.</summary>
    public string Authority { get; init; } = "";

    public bool IsPaused { get; init; }

    /// <summary>Incremented by each <c>verify</c>.</summary>
    public ulong Verifications { get; init; }

    /// <summary>Whether the mirror also follows users, teams, quotas and bins.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool FollowsAccounts { get; init; }

    /// <summary>The max download rate in bytes per second, or 0 for no limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong MaxRate { get; init; }

    /// <summary>The max bytes of replaced entries, or 0 for the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong MaxReplaced { get; init; }

    public static MirrorSettings? Of(InstanceState instance, DirectoryId tree) =>
        instance[Section, TreeSettings.KeyOf(tree)] is { } text
            ? JsonSerializer.Deserialize<MirrorSettings>(text)
            : null;

    /// <summary>Returns the directory in which a mirror keeps replaced files and conflicts.</summary>
    public static string DirectoryOf(string instance, DirectoryId tree) =>
        $"{RecycleBin.RootOfMirrors(instance)}/{tree.Value}";

    public Revision Into(Revision revision, DirectoryId tree) =>
        revision.And(Section, TreeSettings.KeyOf(tree), JsonSerializer.Serialize(this));
}

/// <summary>The progress of a mirror. Times are Unix seconds by this site's clocks.</summary>
/// <param name="Number">The <see cref="MirrorSettings.Number"/> that this status is for.</param>
internal sealed record MirrorStatus(ulong Number)
{
    /// <summary>The store and tree being followed; empty until the source has responded.</summary>
    public string Source { get; init; } = "";

    /// <summary>The feed position up to which changes are applied, recorded as failed, or left to the walk.</summary>
    public string Cursor { get; init; } = "";

    /// <summary>
    /// The number of the last walk started, the first walk for this source, and the last one completed.
    /// </summary>
    public ulong Walk { get; init; }

    /// <inheritdoc cref="Walk"/>
    public ulong FirstWalk { get; init; }

    /// <inheritdoc cref="Walk"/>
    public ulong CompleteWalk { get; init; }

    /// <summary>Whether the tree may be incomplete until a walk finishes.</summary>
    public bool NeedsWalk { get; init; }

    /// <summary>The <see cref="MirrorSettings.Verifications"/> value that the last walk covers.</summary>
    public ulong Verifications { get; init; }

    public long WalkedAt { get; init; }

    /// <summary>The number of differences that the last walk corrected.</summary>
    public ulong Differences { get; init; }

    /// <summary>
    /// The time up to which all source changes are applied; until the first walk ends, its start time.
    /// </summary>
    public long SyncedAt { get; init; }

    /// <summary><see cref="SyncedAt"/>, or 0 while the tree may be incomplete.</summary>
    [JsonIgnore]
    public long CompleteAt => NeedsWalk ? 0 : SyncedAt;

    public long ContactAt { get; init; }

    public bool IsInSync { get; init; }

    /// <summary>Whether the mirror is in sync with a source that accepts no more changes.</summary>
    public bool IsDrained { get; init; }

    public ulong PeerTerm { get; init; }

    public ulong Files { get; init; }

    public ulong Bytes { get; init; }

    public ulong Conflicts { get; init; }

    public ulong Failed { get; init; }

    /// <summary>The reason why the mirror is stuck, or one of its failures.</summary>
    public string Error { get; init; } = "";

    /// <summary>Null before format 6.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MirrorDetails? Details { get; init; }
}

/// <summary>The part of a mirror's status that is stored from format 6 on.</summary>
internal sealed record MirrorDetails
{
    /// <summary>A digest of what decides how entries are copied. A change starts a walk.</summary>
    public string Rules { get; init; } = "";

    /// <summary>Whether the current walk asks the disks for each file.</summary>
    public bool ChecksReplicas { get; init; }

    /// <summary>Whether the last complete walk included earlier S3 versions.</summary>
    public bool HasHistory { get; init; }

    /// <summary>Describes the ids that mean different people at the two sites, or is empty.</summary>
    public string IdConflicts { get; init; } = "";

    /// <summary>Describes the accounts that cannot be followed, or is empty.</summary>
    public string Unfollowed { get; init; } = "";

    public ImmutableArray<Lockout> Lockouts { get; init; } = [];

    /// <summary>The number of entries that are being downloaded or wait for their turn.</summary>
    public ulong Waiting { get; init; }

    public ulong ReplacedBytes { get; init; }

    /// <summary>Whether the mirror has paused because the replaced entries have reached their limit.</summary>
    public bool IsFull { get; init; }

    public IEnumerable<(string Text, string Advice)> Warnings()
    {
        if (IdConflicts.Length > 0)
            yield return (
                $"has closed the files of ids that mean different people: {IdConflicts}",
                "Remove the local user or team, and add it again with another --uid or --gid."
            );
        if (Unfollowed.Length > 0)
            yield return (
                $"cannot follow {Unfollowed}",
                "Compare 'eos user ls' and 'eos team ls' at both sites, and change the local accounts."
            );
        if (!Lockouts.IsEmpty)
            yield return (
                "cannot be promoted, because users who lost access at the other site still have it here",
                $"Run {Lockout.CommandsFor(Lockouts)}."
            );
        if (IsFull)
            yield return (
                $"is paused, because its replaced entries have reached their limit with {ReplacedBytes} bytes",
                "Raise the limit with 'eos mirror set --max-replaced', or remove entries from 'replaced'."
            );
    }
}

/// <summary>The configuration sections for bucket notifications and their allowed destinations.</summary>
internal static class NotificationSettings
{
    /// <summary>The sections with bucket names by id, and with webhook URLs and tokens by name.</summary>
    public const string BucketSection = InstanceState.AccountPrefix + "notification",
        WebhookSection = InstanceState.AccountPrefix + "webhook",
        TokenSection = WebhookSection + "-token";
}
