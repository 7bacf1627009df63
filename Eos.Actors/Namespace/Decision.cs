using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Holds the external context that a directory's rules need, read once per message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Facts(Instant Now, DirectorySettings Settings)
{
    internal DeletionPause DeletionPause { get; init; } = DeletionPause.None;

    /// <inheritdoc cref="DeletionPause.ExpiryTime"/>
    internal Instant ExpiryTime => DeletionPause.ExpiryTime(Now);

    /// <inheritdoc cref="DirectoryParts.Uptime"/>
    internal TimeSpan Uptime { get; init; } = TimeSpan.MaxValue;

    /// <summary>The epoch for <see cref="InlineCommitRules"/>, or 0 if the directory accepts no such commit.</summary>
    internal ulong Epoch { get; init; }

    /// <summary>The version of the instance's configuration that this node has.</summary>
    internal ulong ConfigurationVersion { get; init; }

    /// <summary>Whether the instance's format allows <see cref="ChangeCountRules"/> to start counting.</summary>
    internal bool CountsChanges { get; init; }

    /// <summary>Whether the instance's format allows <see cref="LinkNotices"/>.</summary>
    internal bool NotifiesLinks { get; init; }
}

/// <summary>A side effect that runs after a decision's events are persisted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Effect
{
    /// <summary>
    /// Asks a filesystem to delete replicas. If the message is lost, the tick and the filesystem's sweep retry it.
    /// </summary>
    public sealed record DeleteReplicas(FstProtocol.DropReplicas Order) : Effect;

    /// <summary>Sends a command to another directory. If it is lost, it is resent when next needed.</summary>
    public sealed record SendCommand(DirectoryProtocol.ICommand Command) : Effect;

    /// <summary>
    /// Sends a command to the directory that now holds a hard link's hidden file, and treats it as done if there is
    /// none. It is retried until it is acknowledged.
    /// </summary>
    internal sealed record SendToHome(HardLinkProtocol.ForgetLink Command) : Effect;

    /// <summary>Sends a command to each directory that has one of the links, until all have acknowledged it.</summary>
    internal sealed record NotifyLinks(HardLinkProtocol.NoteLinkChange Command, ImmutableArray<FileId> Links) : Effect;

    /// <summary>Sends a totals message to another directory. Reports are retried until acknowledged.</summary>
    public sealed record SendTotals(IForDirectory Message) : Effect;

    /// <summary>Sends the replies that were waiting for a file to arrive in another directory.</summary>
    public sealed record FileArrived(ulong Handover) : Effect;
}

/// <summary>
/// Holds the result of a directory rule, in processing order: the events to store, the reply (null for none) and the
/// effects.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Decision(
    ImmutableArray<DirectoryProtocol.IEvent> Events,
    object? Reply,
    ImmutableArray<Effect> Effects
)
{
    /// <summary>
    /// The id of the outbox handover that the reply waits for, or null to reply once the events are persisted.
    /// </summary>
    public ulong? Until { get; init; }

    public static readonly Decision Nothing = new([], null, []);

    public static Decision Answer(object reply, params ImmutableArray<Effect> effects) => new([], reply, effects);

    public static Decision Accept(DirectoryProtocol.IEvent e, object? reply, params ImmutableArray<Effect> effects) =>
        new([e], reply, effects);

    public Decision And(DirectoryProtocol.IEvent e) => this with { Events = Events.Add(e) };

    public Decision And(Effect effect) => this with { Effects = Effects.Add(effect) };
}
