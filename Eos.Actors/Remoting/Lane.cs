namespace Eos.Remoting;

/// <summary>
/// The connections to one remote system. A frame is written directly to a connection only when no earlier message from
/// the same sender to the same recipient is still in Akka.Remote.
/// </summary>
/// <remarks>
/// A probe sent through Akka.Remote proves this, since its reply arrives after all earlier messages are delivered.
/// Messages are held until then. A quarantined system gets no reply, so it never sends directly.
/// </remarks>
internal sealed class Lane
{
    /// <summary>The message id of probes and their replies.</summary>
    public const string ProbeId = "lane";

    /// <summary>The max number of tracked pairs. At this limit, all pairs are assumed to be in Akka.Remote.</summary>
    private const int MaxPairs = 4096;

    /// <summary>
    /// The number of consecutive unanswered probes that closes the connections; for a new lane, one is enough. Akka may
    /// accept a new connection while it drops the old one, and then never read from it.
    /// </summary>
    private const int MaxUnanswered = 2;

    /// <summary>The max time to hold messages. Heartbeats are held too, so it is far below their timeout.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromMilliseconds(500);

    private readonly Lock _sending = new();
    private readonly Lock _hearing = new();
    private readonly List<TlsLink> _links = [];

    /// <summary>The sender-recipient pairs that have used Akka.Remote since the last probe began.</summary>
    private readonly HashSet<int> _inEngine = [];
    private List<Outgoing>? _held;
    private TlsLink? _probed;
    private bool _isProbing;
    private int _probesToBreak = 1;
    private long _newestHeard;
    private volatile int _level;

    /// <summary>The highest message level that all of the lane's connections support.</summary>
    public int Level => _level;

    /// <summary>The connection that Akka.Remote writes to: the outgoing one, or else the first open one.</summary>
    private TlsLink? EnginesLink =>
        _links.Find(link => link is { IsOpen: true, IsDialled: true }) ?? _links.Find(link => link.IsOpen);

    public void Add(TlsLink link)
    {
        lock (_sending)
        {
            _links.Add(link);
            _level = _links.Min(known => known.Level);
        }
    }

    /// <returns>Whether any connections remain.</returns>
    public bool Remove(TlsLink link)
    {
        lock (_sending)
        {
            _links.Remove(link);
            _level = _links.Select(known => known.Level).DefaultIfEmpty().Min();
            if (_links.Count == 0)
                Release();
            return _links.Count > 0;
        }
    }

    /// <summary>Drops all connections, so that they are opened again.</summary>
    public void Break()
    {
        lock (_sending)
            _links.ForEach(link => link.Break());
    }

    public void Send(Outgoing message)
    {
        lock (_sending)
        {
            if (message.Frame is not null && !_isProbing && !IsClear(message.Pair) && EnginesLink is { } link)
                BeginProbe(message.To, link);
            if (_held is null)
                Pass(message);
            else
                _held.Add(message);
        }
    }

    /// <summary>Records that a pair has used Akka.Remote, for example while this lane was being created.</summary>
    public void NoteInEngine(int pair)
    {
        lock (_sending)
        {
            if (_inEngine.Count < MaxPairs)
                _inEngine.Add(pair);
        }
    }

    /// <summary>Delivers a frame, unless the peer has switched to a newer connection.</summary>
    /// <exception cref="InvalidDataException">The peer has switched, so this connection must close.</exception>
    public void Hear(TlsLink link, byte[] frame, DirectLanes lanes)
    {
        lock (_hearing)
        {
            if (link.Number < _newestHeard)
                throw new InvalidDataException("the peer has switched to a newer connection");
            _newestHeard = link.Number;
            lanes.Deliver(frame);
        }
    }

    private bool IsClear(int pair) =>
        _probed is { IsOpen: true } && _inEngine.Count < MaxPairs && !_inEngine.Contains(pair);

    private void Pass(Outgoing message)
    {
        var isWritten =
            message.Frame is { } frame
            && IsClear(message.Pair)
            && frame.Length <= _probed!.LargestFrame
            && _probed.Write(frame);
        if (isWritten)
            return;
        NoteInEngine(message.Pair);
        message.To.SendByEngine(message);
    }

    private void BeginProbe(DirectRef to, TlsLink link)
    {
        _isProbing = true;
        _probed = null;
        _inEngine.Clear();
        _held = [];
        _ = AwaitEchoAsync(to.ProbeAsync(), link);
    }

    private async Task AwaitEchoAsync(Task echo, TlsLink link)
    {
        const ConfigureAwaitOptions later =
            ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing;
        Task ended = Task.WhenAny(echo, link.Closed);
        await ended.WaitAsync(LongestHold).ConfigureAwait(later);
        if (!ended.IsCompleted)
        {
            lock (_sending)
                Release();
            await ended.ConfigureAwait(false);
        }
        lock (_sending)
        {
            _isProbing = false;
            _probed = echo.IsCompletedSuccessfully && link == EnginesLink ? link : null;
            Release();
            if (echo.IsCompletedSuccessfully)
                _probesToBreak = MaxUnanswered;
            else if (link is { IsOpen: true, IsBetweenNodes: true } && --_probesToBreak <= 0)
                Break();
        }
    }

    private void Release()
    {
        var held = _held;
        _held = null;
        held?.ForEach(Pass);
    }
}
