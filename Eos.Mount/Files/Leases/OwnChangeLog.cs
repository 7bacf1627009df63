using Eos.Kernel;

namespace Eos.Mount;

/// <summary>
/// Records when this mount last changed each name, inode and directory. Its own changes do not recall its leases, so
/// a cached response is valid only if this log has nothing newer about its subject.
/// </summary>
/// <param name="maxAge">The age at which a response is no longer used, so that older changes can be forgotten.</param>
internal sealed class OwnChangeLog(IClock clock, TimeSpan maxAge)
{
    private readonly Dictionary<Subject, long> _ticks = [];
    private readonly Queue<(Subject Subject, long Tick, Instant At)> _byAge = new();

    /// <summary>The names whose changes are in progress. Other clients may already see their results.</summary>
    private readonly List<Subject> _inProgress = [];

    /// <summary>The logical time of the last change.</summary>
    public long LastTick { get; private set; }

    public void Begin(Node directory, string name) => _inProgress.Add(new(directory.Stored.Id, name, 0));

    public void End(Node directory, string name) => _inProgress.Remove(new(directory.Stored.Id, name, 0));

    /// <param name="name">The changed name, or null if only a file or the directory itself has changed.</param>
    public void AddName(Node directory, string? name, long tick)
    {
        Add(new(directory.Stored.Id, null, 0), tick);
        if (name is not null)
            Add(new(directory.Stored.Id, name, 0), tick);
    }

    public void AddInode(ulong inode, long tick) => Add(new(0, null, inode), tick);

    /// <summary>Checks whether a response about a directory's entries reflects all changes of its subject.</summary>
    public bool IsReflected(ulong directory, RequestStamp asked) =>
        !_inProgress.Contains(new(directory, asked.Name, 0))
        && _ticks.GetValueOrDefault(new(directory, asked.Name, 0)) <= asked.OwnTick
        && _ticks.GetValueOrDefault(new(0, null, asked.Inode)) <= asked.OwnTick;

    private void Add(Subject subject, long tick)
    {
        var now = clock.Now;
        for (; _byAge.TryPeek(out var old) && now - old.At > maxAge; _byAge.Dequeue())
            if (_ticks.GetValueOrDefault(old.Subject) == old.Tick)
                _ticks.Remove(old.Subject);

        LastTick = _ticks[subject] = tick;
        _byAge.Enqueue((subject, tick, now));
    }

    private readonly record struct Subject(ulong Directory, string? Name, ulong Inode);
}
