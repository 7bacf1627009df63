using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// What the master stores about trees, in an index that every gateway reads. The keys never change.
/// <code>
///   key                          value
///   tree, k                      a <see cref="KeeperStatus"/>
///   tree, m                      a <see cref="MirrorStatus"/>
///   tree, d, source directory    the directory here, and the walk that has completed it
///   tree, l, key                 a name here of a file with hard links
///   tree, f, source directory, name    why it was not copied
///   bucket, n                    a <see cref="NotifierStatus"/>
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
        Notifier = 'n';

    public static byte[] Key(DirectoryId top, char kind) => [.. NamespaceIndex.Key(top), (byte)kind];

    public static byte[] Key(DirectoryId top, char kind, TreeName name) =>
        [.. Key(top, kind), .. NamespaceIndex.Key(name.Directory), .. Encoding.UTF8.GetBytes(name.Name), 0];

    public static TreeName NameOf(ReadOnlySpan<byte> key) =>
        new(NamespaceIndex.DirectoryOf(key[9..]), Encoding.UTF8.GetString(key[17..^1]));

    public static async Task<T?> ReadAsync<T>(IOperationContext context, DirectoryId top, char kind)
        where T : class =>
        await context.ReadRowsAsync(Index, Key(top, kind), default, 1) is { Rows: [var row] }
            ? ServiceRows.Decode<T>(row)
            : null;
}

/// <param name="Number">The <see cref="TreeSettings.Number"/> that it is about.</param>
/// <param name="Cursor">The last change whose directories are marked as they lie.</param>
internal sealed record KeeperStatus(ulong Number, ulong Cursor)
{
    /// <summary>The directory whose marking was begun; 0: none.</summary>
    public ulong Marking { get; init; }

    /// <summary>Why the directory can be no tree.</summary>
    public string Error { get; init; } = "";
}

/// <param name="Cursor">The last change that was delivered.</param>
internal sealed record NotifierStatus(string Cursor)
{
    public string Error { get; init; } = "";

    /// <summary>In seconds since 1970: when the deliveries began to fail, and when events were last lost.</summary>
    public long FailingSince { get; init; }

    /// <inheritdoc cref="FailingSince"/>
    public long LostAt { get; init; }
}

/// <summary>The other site of a tree, as the configuration has it.</summary>
/// <param name="Number">Grows with each `follow`, which begins with a walk that destroys nothing.</param>
internal sealed record MirrorSettings(ImmutableArray<string> Endpoints, string Path, ulong Number)
{
    /// <summary>By the id of the tree's top. The token is apart, because backups on data disks leave it out.</summary>
    public const string Section = InstanceState.AccountPrefix + "mirror",
        TokenSection = Section + "-token";

    /// <summary>A certificate authority to trust beside those of the system, in PEM.</summary>
    public string Authority { get; init; } = "";

    public bool IsPaused { get; init; }

    /// <summary>Grows with each `verify`.</summary>
    public ulong Verifications { get; init; }

    public static MirrorSettings? Of(InstanceState instance, DirectoryId tree) =>
        instance[Section, TreeSettings.KeyOf(tree)] is { } text
            ? JsonSerializer.Deserialize<MirrorSettings>(text)
            : null;

    /// <summary>Where a mirror keeps what it has replaced, and its conflicts.</summary>
    public static string DirectoryOf(string instance, DirectoryId tree) =>
        $"{RecycleBin.RootOfMirrors(instance)}/{tree.Value}";

    public Revision Into(Revision revision, DirectoryId tree) =>
        revision.And(Section, TreeSettings.KeyOf(tree), JsonSerializer.Serialize(this));
}

/// <summary>How far a mirror has come. Times are seconds since 1970 by the clocks of this site.</summary>
/// <param name="Number">The <see cref="MirrorSettings.Number"/> that it is about.</param>
internal sealed record MirrorStatus(ulong Number)
{
    /// <summary>The store and the tree that are followed. Empty: they have not answered yet.</summary>
    public string Source { get; init; } = "";

    /// <summary>All changes up to it are applied or among the failures, or the walk will cover them.</summary>
    public string Cursor { get; init; } = "";

    /// <summary>
    /// The number of the last walk that was begun, of the first for this source, and of the last that ended.
    /// </summary>
    public ulong Walk { get; init; }

    /// <inheritdoc cref="Walk"/>
    public ulong FirstWalk { get; init; }

    /// <inheritdoc cref="Walk"/>
    public ulong CompleteWalk { get; init; }

    /// <summary>The tree is not known to be whole until the walk ends.</summary>
    public bool NeedsWalk { get; init; }

    /// <summary>The <see cref="MirrorSettings.Verifications"/> that the last walk answers.</summary>
    public ulong Verifications { get; init; }

    public long WalkedAt { get; init; }

    /// <summary>What the last walk had to change.</summary>
    public ulong Differences { get; init; }

    /// <summary>
    /// The tree has all changes that the source had then. Before the first walk ends: when that began.
    /// </summary>
    public long SyncedAt { get; init; }

    public long ContactAt { get; init; }

    public bool IsInSync { get; init; }

    /// <summary>It is in sync with a source that takes no more changes.</summary>
    public bool IsDrained { get; init; }

    public ulong PeerTerm { get; init; }

    public ulong Files { get; init; }

    public ulong Bytes { get; init; }

    public ulong Conflicts { get; init; }

    public ulong Failed { get; init; }

    /// <summary>Why it does not advance, or one of its failures.</summary>
    public string Error { get; init; } = "";
}

/// <summary>The buckets with notifications, and where they may send them.</summary>
internal static class NotificationSettings
{
    /// <summary>The names of buckets by their ids, and the URLs of webhooks by their names.</summary>
    public const string BucketSection = InstanceState.AccountPrefix + "notification",
        WebhookSection = InstanceState.AccountPrefix + "webhook";
}
