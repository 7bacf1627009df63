using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>Tracks this node's active directories and their actors. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AwakeDirectories
{
    private readonly ConcurrentDictionary<DirectoryId, Activation> _actors = [];

    public int Count => _actors.Count;

    public bool Has(DirectoryId directory) => _actors.ContainsKey(directory);

    /// <summary>The active directories, ordered by id.</summary>
    public ImmutableArray<DirectoryId> All => [.. _actors.Keys.OrderBy(d => d.Value)];

    /// <param name="holds">Checks that this node's session is valid; otherwise the state may be stale.</param>
    internal void Add(DirectoryId directory, IActorRef actor, Func<bool> holds) =>
        _actors[directory] = new Activation(actor, holds);

    internal void Remove(DirectoryId directory, IActorRef actor)
    {
        if (Find(directory, actor) is { } activation)
            _actors.TryRemove(KeyValuePair.Create(directory, activation));
    }

    /// <summary>Publishes a directory's state. The actor calls this after persisting it and before replying.</summary>
    internal void Publish(DirectoryId directory, IActorRef actor, DirectoryState stored) =>
        Find(directory, actor)?.Stored = stored;

    /// <summary>Reads keys on the caller's thread, or returns null if the query must be sent to the actor.</summary>
    internal KeyPage? Read(ReadKeys query)
    {
        if (
            !_actors.TryGetValue(query.Directory, out var activation)
            || activation.Stored is not { Life: Life.Live, Prepared.IsEmpty: true } state
            || !activation.IsSessionValid()
        )
            return null;

        try
        {
            return KeyOrder.ReadPage(state, query);
        }
        catch (PagesAwayException)
        {
            return null;
        }
    }

    private Activation? Find(DirectoryId directory, IActorRef actor) =>
        _actors.TryGetValue(directory, out var activation) && activation.Actor.Equals(actor) ? activation : null;

    private sealed class Activation(IActorRef actor, Func<bool> holds)
    {
        public IActorRef Actor => actor;

        public Func<bool> IsSessionValid => holds;

        /// <summary>The latest persisted state, or null until the actor has completed a message.</summary>
        public DirectoryState? Stored
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
