using System.ComponentModel;
using Akka.Actor;
using Eos.Journal;
using Eos.Kernel;
using Eos.Views;

namespace Eos.Namespace;

/// <summary>What a directory needs of the node that it runs on.</summary>
/// <param name="Directories">The shard region; asked at use, because the region is started after this is made.</param>
/// <param name="Holds">Whether the node's session holds: asked when an answer is in hand, because only then nobody
///     else has answered otherwise.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DirectoryParts(
    Func<IActorRef> Directories,
    IActorRef Views,
    DirectorySettings Settings,
    IClock Clock,
    Func<bool> Holds
)
{
    /// <summary>The journal keeps rows of indexes.</summary>
    public bool KeepsRows { get; init; }

    /// <summary>Tells <see cref="CrowdedIndex"/> on which nodes filesystems are.</summary>
    internal Func<ViewState> View { get; init; } = () => ViewState.Empty;

    /// <summary>Where pages are kept; null: in the snapshot store.</summary>
    public IPageStore? Pages { get; init; }

    /// <summary>Bytes of stored pages that a directory keeps in memory.</summary>
    public long MostClean { get; init; } = long.MaxValue;

    /// <summary>Is told of each change of a directory or its entries. The answer waits for the task.</summary>
    internal Func<DirectoryId, Task> Changed { get; init; } = _ => Task.CompletedTask;

    /// <summary>The directory that has a hidden file with links in others; null: there is no such file.</summary>
    internal Func<string, Task<DirectoryId?>> FindHome { get; init; } = _ => Task.FromResult<DirectoryId?>(null);

    /// <summary>The format of the instance, which says what may be stored.</summary>
    internal Func<int> Format { get; init; } = () => Levels.OfThisBuild.Formats.Highest;

    public AwakeDirectories Awake { get; init; } = new();

    /// <summary>Who is told what a directory uses, and how often at most.</summary>
    public (IActorRef Keeper, TimeSpan Interval) Memory { get; init; } = (ActorRefs.Nobody, TimeSpan.MaxValue);
}
