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

    /// <inheritdoc cref="DirectoryParts.Format"/>
    internal int Format { get; init; } = Levels.OfThisBuild.Formats.Highest;
}

/// <summary>Something to do when the events are stored.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Effect
{
    /// <summary>
    /// Tell a filesystem to delete replicas. May be lost: repeated by the tick and by the filesystem's sweep.
    /// </summary>
    public sealed record DeleteReplicas(FstProtocol.DropReplicas Order) : Effect;

    /// <summary>Tell another directory. May be lost: repeated when the question comes up again.</summary>
    public sealed record SendCommand(DirectoryProtocol.ICommand Command) : Effect;

    /// <summary>
    /// Tell the directory that has the hidden file now; if none has, that counts as its answer. May be lost: repeated
    /// until it is answered.
    /// </summary>
    internal sealed record TellHome(HardLinkProtocol.ForgetLink Command) : Effect;

    /// <summary>Tell another directory about amounts. May be lost: repeated until it is answered.</summary>
    public sealed record SendTotals(IForDirectory Message) : Effect;

    /// <summary>A file has arrived where it went: answers that waited for that leave.</summary>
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
    /// The reply waits until this file of the outbox has arrived; null: it leaves when the events are stored.
    /// </summary>
    public ulong? Until { get; init; }

    public static readonly Decision Nothing = new([], null, []);

    public static Decision Answer(object reply, params ImmutableArray<Effect> effects) => new([], reply, effects);

    public static Decision Accept(DirectoryProtocol.IEvent e, object? reply, params ImmutableArray<Effect> effects) =>
        new([e], reply, effects);

    public Decision And(DirectoryProtocol.IEvent e) => this with { Events = Events.Add(e) };

    public Decision And(Effect effect) => this with { Effects = Effects.Add(effect) };
}
