namespace Eos.Remoting;

/// <summary>
/// The way to one other system. A frame goes directly into a connection only when nothing that its sender has told the
/// same receiver is still in the engine.
/// </summary>
/// <remarks>
/// A probe through the engine shows that: its echo comes after all earlier messages are delivered. Messages are held
/// meanwhile. The engine answers no probe of a quarantined system, so that one never sends directly.
/// </remarks>
internal sealed class Lane
{
    /// <summary>The id of probes and echoes.</summary>
    public const string ProbeId = "lane";

    /// <summary>With so many, all pairs count as being in the engine.</summary>
    private const int MaxPairs = 4096;

    /// <summary>
    /// Probes in a row without an echo that end the connections; of a new lane, the first one does. An engine that is
    /// called while it gives up the former connection may keep the new one open and never read it.
    /// </summary>
    private const int MaxUnanswered = 2;

    /// <summary>Heartbeats are held too, so this is far below the pause that they may make.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromMilliseconds(500);

    private readonly Lock _sending = new();
    private readonly Lock _hearing = new();
    private readonly List<TlsLink> _links = [];

    /// <summary>Pairs that have used the engine since the last probe began.</summary>
    private readonly HashSet<int> _inEngine = [];
    private List<Outgoing>? _held;
    private TlsLink? _probed;
    private bool _isProbing;
    private int _probesToBreak = 1;
    private long _newestHeard;
    private volatile int _level;

    /// <summary>The level of messages that all its connections know.</summary>
    public int Level => _level;

    /// <summary>The connection that the engine writes to: the one that it has dialled, else the first.</summary>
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

    /// <returns>Whether connections are left.</returns>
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

    /// <summary>For a message that the engine got while this lane was made.</summary>
    public void NoteInEngine(int pair)
    {
        lock (_sending)
        {
            if (_inEngine.Count < MaxPairs)
                _inEngine.Add(pair);
        }
    }

    /// <summary>Delivers a frame, unless the other side has gone on by a newer connection.</summary>
    /// <exception cref="InvalidDataException">It has: this connection must end.</exception>
    public void Hear(TlsLink link, byte[] frame, DirectLanes lanes)
    {
        lock (_hearing)
        {
            if (link.Number < _newestHeard)
                throw new InvalidDataException("a newer connection has overtaken this one");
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
