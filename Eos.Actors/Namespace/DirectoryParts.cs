using System.ComponentModel;
using Akka.Actor;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Views;

namespace Eos.Namespace;

/// <summary>Holds the dependencies that a directory gets from its node.</summary>
/// <param name="Directories">Returns the shard region, which starts after this record is created.</param>
/// <param name="Holds">
/// Checks that the node's session is valid. It is called just before each reply, to ensure that no other node has taken
/// over the directory.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DirectoryParts(
    Func<IActorRef> Directories,
    IActorRef Views,
    DirectorySettings Settings,
    IClock Clock,
    Func<bool> Holds
)
{
    /// <summary>Whether the journal stores index rows.</summary>
    public bool KeepsRows { get; init; }

    /// <summary>Returns the view in which <see cref="CrowdedIndex"/> finds the node of each filesystem.</summary>
    internal Func<ViewState> View { get; init; } = () => ViewState.Empty;

    /// <summary>The page store, or null to keep pages in the snapshot store.</summary>
    public IPageStore? Pages { get; init; }

    /// <summary>The max size of the persisted pages that a directory keeps in memory, in bytes.</summary>
    public long MostClean { get; init; } = long.MaxValue;

    /// <summary>
    /// Called on each change of a directory or its entries, with <see cref="Turn.Author"/>. The reply waits for the
    /// returned task.
    /// </summary>
    internal Func<DirectoryId, ulong, Task> Changed { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Finds the directory that holds a hard link's hidden file, or null if the file does not exist.</summary>
    internal Func<string, Task<DirectoryId?>> FindHome { get; init; } = _ => Task.FromResult<DirectoryId?>(null);

    /// <summary>Finds the directory that holds a file or link, or null if it does not exist.</summary>
    internal Func<FileId, Task<DirectoryId?>> FindFile { get; init; } = _ => Task.FromResult<DirectoryId?>(null);

    /// <summary>Returns the time since the node's last outage. Mounts could not renew their locks before.</summary>
    internal Func<TimeSpan> Uptime { get; init; } = () => TimeSpan.MaxValue;

    /// <inheritdoc cref="Facts.ConfigurationVersion"/>
    internal Func<ulong> ConfigurationVersion { get; init; } = () => 0;

    /// <inheritdoc cref="Facts.CountsChanges"/>
    internal Func<bool> CountsChanges { get; init; } = () => false;

    /// <inheritdoc cref="Facts.NotifiesLinks"/>
    internal Func<bool> NotifiesLinks { get; init; } = () => false;

    /// <summary>The gateways that lease the names of subdirectories, or null if no leases are granted.</summary>
    internal LeaseHolders? Holders { get; init; }

    public AwakeDirectories Awake { get; init; } = new();

    /// <summary>The actor that receives a directory's memory reports, and the min interval between them.</summary>
    public (IActorRef Keeper, TimeSpan Interval) Memory { get; init; } = (ActorRefs.Nobody, TimeSpan.MaxValue);

    internal Facts ReadFacts(DeletionGate deletion)
    {
        var now = Clock.Now;
        return new Facts(now, Settings)
        {
            DeletionPause = deletion.PauseAt(now),
            Uptime = Uptime(),
            ConfigurationVersion = ConfigurationVersion(),
            CountsChanges = CountsChanges(),
            NotifiesLinks = NotifiesLinks(),
        };
    }
}
