using System.Collections.Concurrent;
using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Issues operation ids in lanes, one lane per concurrent operation. Each lane acts as a separate client with one
/// operation at a time, so all its earlier ids have been answered, however slow other lanes are. Thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpSequence
{
    private readonly ConcurrentStack<Lane> _free = new();

    /// <summary>Creates the client id of a new lane. Simulations replace it to be deterministic.</summary>
    internal Func<Guid> NewClient { get; init; } = Guid.NewGuid;

    /// <summary>The mount to embed in new operation ids, or null for none.</summary>
    internal MountAuthor? Mount { get; set; }

    /// <summary>Reserves a lane until <see cref="End"/> is called, and advances it to its next operation.</summary>
    public Lane Begin()
    {
        var lane =
            _free.TryPop(out var free) && (Mount is null || MountAuthor.Of(free.Op) == Mount.Id)
                ? free
                : new Lane(Mount?.Mark(NewClient()) ?? NewClient());
        lane.Advance();
        return lane;
    }

    /// <summary>
    /// Releases a lane whose operation was answered. Never release an unanswered lane: its next id would acknowledge
    /// the operation, and directories would discard a result that a retry may need.
    /// </summary>
    public void End(Lane lane) => _free.Push(lane);

    /// <summary>A client id that runs one operation at a time.</summary>
    public sealed class Lane(Guid client)
    {
        private ulong _number;

        public OpId Op => new(client, _number);

        internal void Advance() => _number++;
    }
}
