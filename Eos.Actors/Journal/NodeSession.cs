using System.Collections.Concurrent;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Published once on the event stream when this node's session is permanently lost. Other nodes may now hold its
/// leases, so the node must leave the cluster and restart.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeSessionLost(string Holder, string Why);

/// <summary>
/// The liveness lease of this incarnation of the node, and the leases that are bound to it. Thread-safe and
/// non-blocking. An expired session resumes unless another node has taken over. A lost one is never regained.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeSession
{
    /// <summary>The prefix of a session's lease name, which is followed by the holder.</summary>
    public const string Prefix = Kv.SystemLeases.SessionPrefix;

    /// <summary>The min time without a valid session that counts as an outage. An election is shorter.</summary>
    private static readonly TimeSpan MinOutage = TimeSpan.FromSeconds(5);

    private readonly IClock _clock;
    private readonly TaskCompletionSource<Fence> _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _over = new();
    private readonly ConcurrentDictionary<string, ulong> _bound = new(StringComparer.Ordinal);
    private long _heldUntil = long.MinValue;
    private long _upSince;
    private long _silenceTicks;

    /// <param name="place">The node's address, as "host:port".</param>
    /// <param name="uid">The id that distinguishes this incarnation from others at the same address.</param>
    internal NodeSession(string place, int uid, IClock clock)
    {
        _clock = clock;
        Holder = string.Create(CultureInfo.InvariantCulture, $"{place}#{uid}");
        LeaseName = Prefix + Holder;
    }

    /// <summary>The id of this incarnation of the node, as "host:port#uid".</summary>
    public string Holder { get; }

    public string LeaseName { get; }

    /// <summary>
    /// Whether the session is certainly still valid. Check it after reading a value and before returning it: true means
    /// that the value was current. False may only mean that a renewal is late.
    /// </summary>
    public bool Holds => _clock.Now.Nanoseconds < Volatile.Read(ref _heldUntil);

    /// <summary>The time on the monotonic clock until which the session is certainly valid.</summary>
    internal Instant HeldUntil => new(Volatile.Read(ref _heldUntil));

    /// <summary>The time since the node's start or its last outage, such as a pause or a loss of the quorum.</summary>
    internal TimeSpan Uptime => IsInOutage ? TimeSpan.Zero : _clock.Now - new Instant(Volatile.Read(ref _upSince));

    /// <summary>Whether renewals are repeatedly late; see <see cref="LateRenewals"/>.</summary>
    internal bool IsStarved
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>How long the node has run without a valid session or a renewal. Pauses do not count.</summary>
    internal TimeSpan Silence
    {
        get => new(Volatile.Read(ref _silenceTicks));
        set => Volatile.Write(ref _silenceTicks, value.Ticks);
    }

    private bool IsInOutage => Volatile.Read(ref _heldUntil) < (_clock.Now - MinOutage).Nanoseconds;

    /// <summary>The fence for this node's writes. It completes when the session starts and never changes.</summary>
    public Task<Fence> Begun => _begun.Task;

    /// <summary>A token that is cancelled when the session is lost.</summary>
    public CancellationToken Over => _over.Token;

    /// <summary>Returns the fence of a lease bound to the session, or null if this node does not hold it.</summary>
    public Fence? FenceOf(string lease) =>
        !_over.IsCancellationRequested && _bound.TryGetValue(lease, out var token) ? new Fence(lease, token) : null;

    internal void Begin(ulong token) => _begun.TrySetResult(new Fence(LeaseName, token));

    /// <summary>Extends the session's validity. A late renewal response never shortens it.</summary>
    internal void ExtendUntil(Instant until)
    {
        if (IsInOutage)
            Volatile.Write(ref _upSince, _clock.Now.Nanoseconds);
        if (!_over.IsCancellationRequested)
            Volatile.Write(ref _heldUntil, Math.Max(until.Nanoseconds, Volatile.Read(ref _heldUntil)));
    }

    internal void Lose()
    {
        Volatile.Write(ref _heldUntil, long.MinValue);
        _bound.Clear();
        _over.Cancel();
    }

    internal void Bind(string lease, ulong token) => _bound[lease] = token;

    internal void Unbind(string lease, ulong token) => _bound.TryRemove(KeyValuePair.Create(lease, token));
}
