using System.Collections.Immutable;
using Eos.Client;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// The requests that a worker has read and not answered. The kernel sends them again to the next worker, and each must
/// have its effect once.
/// </summary>
internal sealed class Unanswered(Journal journal, FuseChannel channel, ulong mount)
{
    /// <summary>After so many requests the journal hears how far their numbers have come.</summary>
    private const int RequestsPerNote = 256;

    /// <summary>The numbers beyond that which the last worker may have read.</summary>
    private const ulong Unnoted = 1 << 17;

    private static readonly Shape<ImmutableArray<ulong>> NumbersCodec = new(
        "mount-running",
        (v, w) => w.UInts(1, v),
        r => r.UInts(1)
    );

    private static readonly Shape<Answer> AnswerCodec = new(
        "mount-answer",
        (v, w) =>
        {
            w.UInt(1, v.Request);
            w.Int(2, v.Code);
            w.Bytes(3, v.Body.Span);
        },
        r => new Answer(r.UInt(1), (int)r.Int(2), r.Bytes(3))
    );

    private readonly Dictionary<ulong, FuseRequest> _running = [];
    private readonly Dictionary<ulong, OpId> _inherited = journal.Inherited(Table.Operations, KernelShapes.Op);
    private readonly Dictionary<FuseRequest, OpSequence.Lane> _lanes = [];
    private readonly OpSequence _operations = new() { Mount = mount };
    private long _taken;

    public IReadOnlyCollection<FuseRequest> Running => _running.Values;

    public void Begin(FuseRequest request)
    {
        _running[request.Number] = request;
        if (_taken++ % RequestsPerNote != 0)
            return;

        journal.Put(Table.Running, 0, NumbersCodec, [.. _running.Keys]);
        journal.Save();
    }

    public void Interrupt(ulong number) => _running.GetValueOrDefault(number)?.IsInterrupted = true;

    public void End(FuseRequest request)
    {
        _running.Remove(request.Number);
        if (_lanes.Remove(request, out var lane))
            _operations.End(lane);
        if (_inherited.Remove(request.FirstNumber) || lane is not null)
            journal.Remove(Table.Operations, request.FirstNumber);
    }

    /// <summary>Whether the last worker has sent the change of this request to the instance, or applied it.</summary>
    public bool WasSent(FuseRequest request) => _inherited.ContainsKey(request.FirstNumber);

    /// <summary>The change of a request is in the journal, but its answer comes later.</summary>
    public void NoteApplied(FuseRequest request) =>
        journal.Put(Table.Operations, request.FirstNumber, KernelShapes.Op, _inherited[request.FirstNumber] = default);

    /// <summary>Asks for a change under the operation id of any earlier try, so that it is made once.</summary>
    public async Task<IFinal> AskOnceAsync(FuseRequest request, Func<Head, IRequest> change)
    {
        var op = _lanes.GetValueOrDefault(request)?.Op ?? _inherited.GetValueOrDefault(request.FirstNumber);
        if (op == default)
        {
            op = (_lanes[request] = _operations.Begin()).Op;
            journal.Put(Table.Operations, request.FirstNumber, KernelShapes.Op, op);
            journal.Save();
        }

        try
        {
            return await request.Caller.AskAsync<IFinal>(head => change(new Head(op, op.Number, head.Claim)), default);
        }
        catch (EosException silence) when (silence.Why == Errno.NoNetwork)
        {
            _lanes.Remove(request); // its next operation would say that this one was answered
            journal.Remove(Table.Operations, request.FirstNumber);
            throw;
        }
    }

    /// <summary>
    /// Called before each answer. What has changed is saved with the answer, so the next worker sends that if this one
    /// does not get to it.
    /// </summary>
    public void Save(FuseRequest request, int code, ReadOnlySpan<byte> body)
    {
        if (journal.HasUnsaved && request.Opcode != Opcode.Read)
            journal.Put(Table.Answer, 0, AnswerCodec, new Answer(request.Number, code, body.ToArray()));
        journal.Save();
    }

    /// <summary>Has the kernel send again what the last worker has left. One before Linux 6.9 can't.</summary>
    /// <returns>The calls that have failed for that reason.</returns>
    public int TakeOver()
    {
        foreach (var last in journal.Inherited(Table.Answer, AnswerCodec).Values)
            channel.Send(last.Request, last.Code, last.Body.Span);
        if (channel.TryResend())
            return 0;

        // the kernel ignores an answer to a request that nobody has read, or that is answered
        var noted = journal.Inherited(Table.Running, NumbersCodec).GetValueOrDefault(0ul, [0]);
        var failed = noted.Count(Fail);
        for (var (number, end) = (noted.Max() + 1, noted.Max() + Unnoted); number < end; number++)
            failed += Fail(number) ? 1 : 0;
        return failed;

        bool Fail(ulong number) => number != 0 && channel.Send(number, -(int)Errno.InputOutput, default);
    }

    private sealed record Answer(ulong Request, int Code, ReadOnlyMemory<byte> Body);
}
