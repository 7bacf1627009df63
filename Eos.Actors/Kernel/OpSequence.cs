using System.Collections.Concurrent;
using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Hands out operation ids in lanes: each lane is a client by itself with one operation at a time, so that all below
/// the current one are answered,
/// however long another lane's operation takes. As many lanes as there are operations at once. Thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpSequence
{
    private readonly ConcurrentStack<Lane> _free = new();

    /// <summary>Names a new lane. A simulation gives the same names in each run.</summary>
    internal Func<Guid> NewClient { get; init; } = Guid.NewGuid;

    /// <summary>The mount whose id all operations carry from now on; 0: none.</summary>
    internal ulong Mount { get; set; }

    /// <summary>A lane to itself until it is given back; its next operation.</summary>
    public Lane Begin()
    {
        var lane =
            _free.TryPop(out var free) && (Mount == 0 || MountIds.Of(free.Op) == Mount)
                ? free
                : new Lane(Mount == 0 ? NewClient() : MountIds.Mark(NewClient(), Mount));
        lane.Advance();
        return lane;
    }

    /// <summary>
    /// Gives a lane back whose operation has been answered. One without an answer is never given back: its next
    /// operation would say that there had been one, and directories would
    /// forget what may still be asked for.
    /// </summary>
    public void End(Lane lane) => _free.Push(lane);

    /// <summary>A client of one operation at a time.</summary>
    public sealed class Lane(Guid client)
    {
        private ulong _number;

        public OpId Op => new(client, _number);

        internal void Advance() => _number++;
    }
}
