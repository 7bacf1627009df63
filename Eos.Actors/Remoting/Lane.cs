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
    private static readonly TimeSpan MaxHoldTime = TimeSpan.FromMilliseconds(500);

    private readonly Lock _sendLock = new();
    private readonly Lock _receiveLock = new();
    private readonly List<TlsLink> _links = [];

    /// <summary>The sender-recipient pairs that have used Akka.Remote since the last probe began.</summary>
    private readonly HashSet<int> _pairsInAkka = [];
    private List<Outgoing>? _held;
    private TlsLink? _probed;
    private bool _isProbing;
    private int _probesToBreak = 1;
    private long _newestReceivingLink;

    /// <summary>The connection that Akka.Remote writes to: the outgoing one, or else the first open one.</summary>
    private TlsLink? AkkaLink =>
        _links.Find(link => link is { IsOpen: true, IsOutgoing: true }) ?? _links.Find(link => link.IsOpen);

    public void Add(TlsLink link)
    {
        lock (_sendLock)
            _links.Add(link);
    }

    /// <returns>Whether any connections remain.</returns>
    public bool Remove(TlsLink link)
    {
        lock (_sendLock)
        {
            _links.Remove(link);
            if (_links.Count == 0)
                Release();
            return _links.Count > 0;
        }
    }

    /// <summary>Drops all connections, so that they are opened again.</summary>
    public void Break()
    {
        lock (_sendLock)
            _links.ForEach(link => link.Break());
    }

    public void Send(Outgoing message)
    {
        lock (_sendLock)
        {
            if (message.Frame is not null && !_isProbing && !CanSendDirectly(message.Pair) && AkkaLink is { } link)
                BeginProbe(message.To, link);
            if (_held is null)
                Dispatch(message);
            else
                _held.Add(message);
        }
    }

    /// <summary>Records that a pair has used Akka.Remote, for example while this lane was being created.</summary>
    public void MarkSentViaAkka(int pair)
    {
        lock (_sendLock)
        {
            if (_pairsInAkka.Count < MaxPairs)
                _pairsInAkka.Add(pair);
        }
    }

    /// <summary>Delivers a frame, unless the peer has switched to a newer connection.</summary>
    /// <exception cref="InvalidDataException">The peer has switched, so this connection must close.</exception>
    public void Receive(TlsLink link, byte[] frame, DirectLanes lanes)
    {
        lock (_receiveLock)
        {
            if (link.SequenceNumber < _newestReceivingLink)
                throw new InvalidDataException("the peer has switched to a newer connection");
            _newestReceivingLink = link.SequenceNumber;
            lanes.Deliver(frame);
        }
    }

    private bool CanSendDirectly(int pair) =>
        _probed is { IsOpen: true } && _pairsInAkka.Count < MaxPairs && !_pairsInAkka.Contains(pair);

    private void Dispatch(Outgoing message)
    {
        var isWritten =
            message.Frame is { } frame
            && CanSendDirectly(message.Pair)
            && frame.Length <= _probed!.MaxFrameSize
            && _probed.Write(frame);
        if (isWritten)
            return;
        MarkSentViaAkka(message.Pair);
        message.To.SendViaAkka(message);
    }

    private void BeginProbe(DirectRef to, TlsLink link)
    {
        _isProbing = true;
        _probed = null;
        _pairsInAkka.Clear();
        _held = [];
        _ = AwaitProbeReplyAsync(to.ProbeAsync(), link);
    }

    private async Task AwaitProbeReplyAsync(Task echo, TlsLink link)
    {
        const ConfigureAwaitOptions later =
            ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing;
        Task ended = Task.WhenAny(echo, link.Closed);
        await ended.WaitAsync(MaxHoldTime).ConfigureAwait(later);
        if (!ended.IsCompleted)
        {
            lock (_sendLock)
                Release();
            await ended.ConfigureAwait(false);
        }
        lock (_sendLock)
        {
            _isProbing = false;
            _probed = echo.IsCompletedSuccessfully && link == AkkaLink ? link : null;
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
        held?.ForEach(Dispatch);
    }
}
