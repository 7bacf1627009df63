using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>Directories of this node that are awake, with their actors. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AwakeDirectories
{
    private readonly ConcurrentDictionary<DirectoryId, Activation> _actors = [];

    public int Count => _actors.Count;

    public bool Has(DirectoryId directory) => _actors.ContainsKey(directory);

    /// <summary>In order of their numbers.</summary>
    public ImmutableArray<DirectoryId> All => [.. _actors.Keys.OrderBy(d => d.Value)];

    /// <param name="holds">Whether this node's session holds, without which the state may be outdated.</param>
    internal void Add(DirectoryId directory, IActorRef actor, Func<bool> holds) =>
        _actors[directory] = new Activation(actor, holds);

    internal void Remove(DirectoryId directory, IActorRef actor)
    {
        if (Find(directory, actor) is { } activation)
            _actors.TryRemove(KeyValuePair.Create(directory, activation));
    }

    /// <summary>The actor calls this after it has stored the state, and before it tells anybody of it.</summary>
    internal void Publish(DirectoryId directory, IActorRef actor, DirectoryState stored) =>
        Find(directory, actor)?.Stored = stored;

    /// <summary>Answers on the caller's thread, without a message. Null: the directory must be asked.</summary>
    internal KeyPage? Read(ReadKeys query)
    {
        if (
            !_actors.TryGetValue(query.Directory, out var activation)
            || activation.Stored is not { Life: Life.Live, Prepared.IsEmpty: true } state
            || !activation.Holds()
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

        public Func<bool> Holds => holds;

        /// <summary>Null: the actor has not finished a turn yet.</summary>
        public DirectoryState? Stored
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
