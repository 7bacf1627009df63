using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Services;

/// <summary>
/// A page of directories that have many events since their last snapshot, and the cursor of the next page, which is
/// empty after the last page.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LongJournals(ImmutableArray<DirectoryId> Directories, string Next);

/// <summary>
/// Asks every directory with many events since its last snapshot, loaded or not, to save a snapshot, a few at a time.
/// Sends <see cref="Walked"/> to its parent when done. Stopping the actor cancels the walk.
/// </summary>
internal sealed class CondenseWalk : ReceiveActor, IWithTimers
{
    private readonly Func<string, Task<LongJournals?>> _find;
    private readonly IActorRef _directories;
    private readonly UpkeepSettings _settings;
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Queue<DirectoryId> _waiting = new();
    private readonly HashSet<OpId> _pending = [];
    private string _next = "";
    private ulong _requested;
    private ulong _timedOut;

    public CondenseWalk(Func<string, Task<LongJournals?>> find, IActorRef directories, UpkeepSettings settings)
    {
        _find = find;
        _directories = directories;
        _settings = settings;
        Receive<Found>(HandleFound);
        Receive<DirectoryProtocol.IReply>(reply =>
        {
            if (_pending.Remove(reply.Op))
                Continue();
        });
        Receive<RequestsTimedOut>(_ =>
        {
            _timedOut += (ulong)_pending.Count;
            _pending.Clear();
            Continue();
        });
    }

    /// <param name="Requested">The number of directories that were sent a request.</param>
    /// <param name="TimedOut">The number of requests that timed out.</param>
    /// <param name="Trouble">The error, or empty if all directories were found.</param>
    internal sealed record Walked(ulong Requested, ulong TimedOut, string Trouble);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(Func<string, Task<LongJournals?>> find, IActorRef directories, UpkeepSettings settings) =>
        Akka.Actor.Props.Create(() => new CondenseWalk(find, directories, settings));

    protected override void PreStart() => ReadPage();

    private void ReadPage() =>
        _find(_next).PipeTo(Self, ActorRefs.NoSender, page => new Found(page), _ => new Found(null));

    private void HandleFound(Found found)
    {
        if (found.Page is not { } page)
        {
            End("the journals can't be read");
            return;
        }
        _next = page.Next;
        foreach (var directory in page.Directories)
            _waiting.Enqueue(directory);
        Continue();
    }

    private void Continue()
    {
        while (_pending.Count < _settings.MostAtOnce && _waiting.TryDequeue(out var directory))
        {
            var op = _ops.Next();
            _pending.Add(op);
            _requested++;
            _directories.Tell(new DirectoryProtocol.Condense(directory, op));
        }
        if (_pending.Count > 0)
            Timers.StartSingleTimer("patience", new RequestsTimedOut(), _settings.Patience);
        else if (_next.Length > 0)
            ReadPage();
        else
            End("");
    }

    private void End(string trouble)
    {
        Context.Parent.Tell(new Walked(_requested, _timedOut, trouble));
        Context.Stop(Self);
    }

    private sealed record Found(LongJournals? Page);

    private sealed record RequestsTimedOut;
}
