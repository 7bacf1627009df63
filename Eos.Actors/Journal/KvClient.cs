using System.ComponentModel;
using Akka.Actor;
using Eos.Kv;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// A node's client of the metadata store, whether or not the node runs a member. Each entry is applied at most once,
/// however often it is sent. Concurrent requests are not ordered. A request is retried until its timeout, if it has
/// one.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvClient
{
    internal static readonly Unknown ClientStopped = new("this node's metadata store client has stopped");

    private readonly IActorRef _actor;
    private readonly Lock _lock = new();

    /// <summary>The unanswered calls, as a stopping actor loses its mailbox. Null once it has stopped.</summary>
    private HashSet<KvCall>? _unanswered = [];

    public KvClient(IActorRef actor)
    {
        _actor = actor;
        _ = EndWithActorAsync();
    }

    /// <summary>
    /// The outcome is unknown, because the request timed out or the system is stopping. The entry may have been
    /// applied, or may still be.
    /// </summary>
    public sealed record Unknown(string Why) : IAnswer;

    /// <summary>Submits an entry. The response may be <see cref="Refused"/> or <see cref="Unknown"/>.</summary>
    /// <param name="within">The timeout after which the response is Unknown, or null for none.</param>
    /// <param name="answered">Called once, on any thread. It must not block.</param>
    public void Do(IEntry entry, TimeSpan? within, Action<IAnswer> answered)
    {
        if (KvLimits.Refusal(entry) is { } refused)
            answered(refused);
        else
            Post(new KvCall(entry, null, within, answered) { Client = this });
    }

    /// <summary>Runs a query. The response reflects every request that completed before this call.</summary>
    /// <param name="within">The timeout. When the configuration is read, it applies to each page.</param>
    public void Look(IQuestion question, TimeSpan? within, Action<IAnswer> answered)
    {
        if (question is ReadConfiguration { MaxBytes: 0 } all)
            new PagedConfigurationReader(all, (page, take) => Look(page, within, take), answered).Begin();
        else
            Post(new KvCall(null, question, within, answered) { Client = this });
    }

    public Task<IAnswer> DoAsync(IEntry entry, TimeSpan? within = null)
    {
        var answer = new TaskCompletionSource<IAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Do(entry, within, answer.SetResult);
        return answer.Task;
    }

    public Task<IAnswer> LookAsync(IQuestion question, TimeSpan? within = null)
    {
        var answer = new TaskCompletionSource<IAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Look(question, within, answer.SetResult);
        return answer.Task;
    }

    internal void Forget(KvCall call)
    {
        lock (_lock)
            _unanswered?.Remove(call);
    }

    private void Post(KvCall call)
    {
        bool isTaken;
        lock (_lock)
            isTaken = _unanswered?.Add(call) ?? false;
        if (isTaken)
            _actor.Tell(call, ActorRefs.NoSender);
        else
            call.Answer(ClientStopped);
    }

    private async Task EndWithActorAsync()
    {
        await _actor.WatchAsync().ConfigureAwait(false);
        HashSet<KvCall> left;
        lock (_lock)
        {
            left = _unanswered!;
            _unanswered = null;
        }
        foreach (var call in left)
            call.Answer(ClientStopped);
    }
}

/// <summary>
/// A request in flight. The callback runs once, on any thread. All other state belongs to the client's actor.
/// </summary>
internal sealed class KvCall(IEntry? entry, IQuestion? question, TimeSpan? within, Action<IAnswer> answered)
    : INoSerializationVerificationNeeded
{
    private int _isAnswered;

    public IEntry? Entry => entry;
    public IQuestion? Query => question;
    public TimeSpan? Timeout => within;
    public bool IsAnswered => Volatile.Read(ref _isAnswered) != 0;

    /// <summary>The client that tracks this call until it is answered.</summary>
    public KvClient? Client { get; init; }

    /// <summary>The sequence number: within the session for an entry, otherwise among the queries.</summary>
    public ulong Number { get; set; }

    /// <summary>The encoded request, which is created when it is first sent.</summary>
    public ReadOnlyMemory<byte> Bytes { get; set; }

    /// <summary>The time at which the call times out.</summary>
    public TimeSpan Deadline { get; set; } = TimeSpan.MaxValue;

    /// <summary>The start time, or null once the call has ended and its duration is recorded.</summary>
    public TimeSpan? StartedAt { get; set; }

    /// <summary>The time at which to send or resend the call, unless it is answered first.</summary>
    public TimeSpan Due { get; set; }

    /// <summary>The member whose response is outstanding, or null if there is none.</summary>
    public MemberId? SentTo { get; set; }

    /// <summary>The number of times the call was sent.</summary>
    public int Attempts { get; set; }

    public void Answer(IAnswer answer)
    {
        if (Interlocked.Exchange(ref _isAnswered, 1) != 0)
            return;
        Client?.Forget(this);
        answered(answer);
    }
}
