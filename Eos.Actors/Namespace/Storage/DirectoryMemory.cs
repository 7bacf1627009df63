using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Namespace;

/// <summary>The memory limits for a node's directories, from <c>eos.namespace.memory</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemorySettings
{
    public MemorySettings(double share, long least, TimeSpan reportInterval)
    {
        Share = SettingRange.Check("eos.namespace.memory.share", share, 0.01, 0.9);
        Least = SettingRange.Check("eos.namespace.memory.min", least, 1 << 20, format: SettingRange.FormatSize);
        ReportInterval = SettingRange.Check(
            "eos.namespace.memory.report-interval",
            reportInterval,
            TimeSpan.FromMilliseconds(10)
        );
    }

    public static MemorySettings From(Settings s) =>
        new(s.Real("share"), s.Bytes("min"), s.Duration("report-interval"));

    /// <summary>The fraction of the node's memory that directories may use.</summary>
    public double Share { get; }

    /// <summary>The minimum budget in bytes, regardless of the node's memory.</summary>
    public long Least { get; }

    /// <summary>The minimum time between two memory reports of a directory.</summary>
    public TimeSpan ReportInterval { get; }

    /// <summary>Returns the directories' budget on a node with the given memory, in bytes.</summary>
    public long BudgetOf(long memory) => Math.Max(Least, (long)(Share * memory));
}

/// <summary>
/// Keeps a node's directories within their memory budget. Each directory reports its usage periodically. When the total
/// is too high, the least recently used ones are unloaded, without losing work in progress.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DirectoryMemory : ReceiveActor
{
    private readonly Dictionary<IActorRef, Share> _shares = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private long _total;
    private long _turn;
    private long _unloadedCount;

    public DirectoryMemory(long budget)
    {
        Receive<Uses>(m =>
        {
            if (!_shares.TryGetValue(Sender, out var before))
                Context.Watch(Sender);
            _shares[Sender] = new Share(m.Bytes, ++_turn);
            _total += m.Bytes - before.Bytes;
            if (_total > budget)
                Shrink(budget - budget / 10);
        });
        Receive<Terminated>(m => Forget(m.ActorRef));
        Receive<LookAtMemory>(_ => Sender.Tell(new MemorySeen(budget, _total, _shares.Count, _unloadedCount)));
    }

    private readonly record struct Share(long Bytes, long LastTurn);

    /// <summary>Reports that a directory was just used, and its approximate size in bytes.</summary>
    public sealed record Uses(long Bytes) : INoSerializationVerificationNeeded;

    /// <summary>Asks a directory to unload itself.</summary>
    public sealed record Sleep : INoSerializationVerificationNeeded;

    /// <summary>Requests the memory statistics; the reply is <see cref="MemorySeen"/>.</summary>
    public sealed record LookAtMemory : INoSerializationVerificationNeeded;

    /// <param name="Slept">The number of directories unloaded since the node started.</param>
    public sealed record MemorySeen(long Budget, long Bytes, int Awake, long Slept)
        : INoSerializationVerificationNeeded;

    public static Props Props(long budget) => Akka.Actor.Props.Create(() => new DirectoryMemory(budget));

    private void Shrink(long wanted)
    {
        var before = _unloadedCount;
        var used = _total;
        foreach (var (directory, _) in _shares.OrderBy(s => s.Value.LastTurn).ToList())
        {
            if (_total <= wanted)
                break;
            Forget(directory);
            directory.Tell(new Sleep());
            _unloadedCount++;
        }
        _log.Info(
            "directories use {0} bytes, but the target is {1}: unloading {2} directories, keeping {3}",
            used,
            wanted,
            _unloadedCount - before,
            _shares.Count
        );
    }

    private void Forget(IActorRef directory)
    {
        if (_shares.Remove(directory, out var share))
            _total -= share.Bytes;
    }
}
