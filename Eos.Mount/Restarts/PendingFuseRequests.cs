using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Tracks the FUSE requests that a worker has read but not answered. The kernel resends them to the next worker, and
/// each must take effect only once.
/// </summary>
internal sealed partial class PendingFuseRequests(RestartJournal journal, FuseChannel channel, MountAuthor mount)
{
    /// <summary>The number of requests between journal records of the current request ids.</summary>
    private const int RequestsPerCheckpoint = 256;

    /// <summary>The number of request ids past the last journaled one that a worker may have read.</summary>
    private const ulong MaxUnjournaledIds = 1 << 17;

    private static readonly Shape<ImmutableArray<ulong>> RequestIdsCodec = new(
        "mount-running",
        (v, w) => w.UInts(1, v),
        r => r.UInts(1)
    );

    private readonly Dictionary<ulong, FuseRequest> _running = [];
    private readonly Dictionary<ulong, OpId> _inherited = journal.Inherited(Table.Operations, KernelShapes.Op);
    private readonly Dictionary<FuseRequest, OpSequence.Lane> _lanes = [];
    private readonly OpSequence _operations = new() { Mount = mount };
    private long _requestCount;

    public IReadOnlyCollection<FuseRequest> Running => _running.Values;

    public void Begin(FuseRequest request)
    {
        _running[request.Id] = request;
        if (_requestCount++ % RequestsPerCheckpoint != 0)
            return;

        journal.Put(Table.Running, 0, RequestIdsCodec, [.. _running.Keys]);
        journal.Save();
    }

    public void Interrupt(ulong number) => _running.GetValueOrDefault(number)?.IsInterrupted = true;

    public void End(FuseRequest request)
    {
        _running.Remove(request.Id);
        if (_lanes.Remove(request, out var lane))
            _operations.End(lane);
        if (_inherited.Remove(request.OriginalId) || lane is not null)
            journal.Remove(Table.Operations, request.OriginalId);
    }

    /// <summary>Checks whether the previous worker has already sent or applied the request's change.</summary>
    public bool WasSent(FuseRequest request) => _inherited.ContainsKey(request.OriginalId);

    /// <summary>Records that a request's change is in the journal although its response is still pending.</summary>
    public void MarkApplied(FuseRequest request) =>
        journal.Put(Table.Operations, request.OriginalId, KernelShapes.Op, _inherited[request.OriginalId] = default);

    /// <summary>Sends a change with the operation id of any earlier attempt, so that it is applied only once.</summary>
    public async Task<IFinal> SendOnceAsync(FuseRequest request, Func<Head, IRequest> change)
    {
        var op = _lanes.GetValueOrDefault(request)?.Op ?? _inherited.GetValueOrDefault(request.OriginalId);
        if (op == default)
        {
            op = (_lanes[request] = _operations.Begin()).Op;
            journal.Put(Table.Operations, request.OriginalId, KernelShapes.Op, op);
            journal.Save();
        }

        try
        {
            return await request.Caller.AskAsync<IFinal>(head => change(new Head(op, op.Number, head.Claim)), default);
        }
        catch (EosException silence) when (silence.Why == Errno.NoNetwork)
        {
            _lanes.Remove(request); // Reusing the lane would acknowledge this unanswered operation.
            journal.Remove(Table.Operations, request.OriginalId);
            throw;
        }
    }

    /// <summary>
    /// Saves pending journal changes together with a response before it is sent, so that the next worker can send the
    /// response if this worker dies first.
    /// </summary>
    public void Save(FuseRequest request, int code, ReadOnlySpan<byte> body)
    {
        if (journal.HasUnsaved && request.Opcode != Opcode.Read)
            journal.Put(Table.Answer, 0, SavedResponse.Codec, new SavedResponse(request.Id, code, body.ToArray()));
        journal.Save();
    }

    /// <summary>Makes the kernel resend the previous worker's requests. Before Linux 6.9, they fail instead.</summary>
    /// <returns>The number of requests that failed.</returns>
    public int TakeOver()
    {
        foreach (var last in journal.Inherited(Table.Answer, SavedResponse.Codec).Values)
            channel.Send(last.Request, last.Code, last.Body.Span);
        if (channel.TryResend())
            return 0;

        // The kernel ignores responses to requests that are unread or already answered.
        var noted = journal.Inherited(Table.Running, RequestIdsCodec).GetValueOrDefault(0ul, [0]);
        var failed = noted.Count(Fail);
        for (var (number, end) = (noted.Max() + 1, noted.Max() + MaxUnjournaledIds); number < end; number++)
            failed += Fail(number) ? 1 : 0;
        return failed;

        bool Fail(ulong number) => number != 0 && channel.Send(number, -(int)Errno.InputOutput, default);
    }

    [Wire("mount-answer")]
    private sealed partial record SavedResponse(
        [Field(1)] ulong Request,
        [Field(2, Signed = true)] int Code,
        [Field(3)] ReadOnlyMemory<byte> Body
    );
}
