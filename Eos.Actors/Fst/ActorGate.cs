using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;
using Eos.Traffic;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>
/// The gate of a filesystem whose actor runs in this process: the edge where an endpoint may ask and wait.
/// </summary>
/// <param name="answerTimeout">For what the actor answers by itself.</param>
/// <param name="commitTimeout">For what it answers when the directory has spoken.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ActorGate(
    FsId id,
    IDisk disk,
    FilesystemMeter meter,
    IActorRef actor,
    TimeSpan answerTimeout,
    TimeSpan commitTimeout
) : IFilesystemGate
{
    public FsId Id => id;

    public IDisk Disk => disk;

    public FilesystemMeter Meter => meter;

    internal TrafficMeter? Traffic { get; init; }

    TrafficMeter? IFilesystemGate.Traffic => Traffic;

    public async Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel) =>
        await AskAsync(new Begin(capability), answerTimeout, cancel) switch
        {
            Begun begun => begun.Transfer,
            NotBegun refused => throw new EosException(refused.Refusal.Why, refused.Refusal.Text),
            var other => throw new InvalidOperationException($"unexpected answer {other.GetType().Name}"),
        };

    public async Task CommitAsync(Finish upload)
    {
        if (await AskAsync(upload, commitTimeout, CancellationToken.None) is NotStored refused)
            throw new EosException(refused.Refusal.Why, refused.Refusal.Text);
    }

    /// <summary>
    /// Tells the directory that a replica was made from others and is on stable storage; returns when it has accepted
    /// that and the bytes are kept.
    /// </summary>
    /// <param name="replaces">The place that it takes over, if one is lost.</param>
    public Task AttachAsync(TransferId transfer, ReplicaRecord record, FsId? replaces) =>
        CommitAsync(new Finish(transfer, record) { Replaces = replaces });

    /// <summary>Null: the directory has accepted the correction.</summary>
    internal async Task<Refusal?> CorrectAsync(FstProtocol.CorrectFile correction)
    {
        try
        {
            return await AskAsync(new Correct(correction), commitTimeout, CancellationToken.None) switch
            {
                FstProtocol.Committed => null,
                FstProtocol.CommitRefused refused => new Refusal(refused.Why, refused.Text),
                _ => new Refusal(Errno.TryAgain, "it is not known whether the directory has taken the correction"),
            };
        }
        catch (EosException unanswered)
        {
            return new Refusal(unanswered.Why, unanswered.Message);
        }
    }

    async Task<FstProtocol.Owned?> IFilesystemGate.AskDirectoryAsync(FstProtocol.WhoOwns question) =>
        await AskAsync(question, answerTimeout, CancellationToken.None) as FstProtocol.Owned;

    public async Task HoldAsync(TransferId transfer, ReplicaRecord record)
    {
        if (await AskAsync(new Hold(transfer, record), answerTimeout, CancellationToken.None) is NotStored refused)
            throw new EosException(refused.Refusal.Why, refused.Refusal.Text);
    }

    public void Settle(FileId file, OpenId open, Settlement settlement) =>
        actor.Tell(new Settle(file, open, settlement));

    /// <remarks>A repair must see what is on the disks, so it gets no pin.</remarks>
    public void FoundBad(ChainGrant replica, ReplicaFault fault) =>
        actor.Tell(new FoundBad(replica with { Pin = null }, fault));

    Task IFilesystemGate.RepairAsync(
        ChainGrant replica,
        ReplicaFault fault,
        TimeSpan timeout,
        CancellationToken cancel
    ) => AskAsync(new Repair(new FoundBad(replica, fault) { IsAwaited = true }), timeout, cancel);

    public void End(TransferId transfer) => actor.Tell(new End(transfer));

    /// <summary>EAGAIN without an answer. Only what may have changed a directory is in doubt then.</summary>
    private async Task<object> AskAsync(object question, TimeSpan timeout, CancellationToken cancel)
    {
        var end = meter.Life.End;
        if (end.IsCancellationRequested)
            throw new EosException(Errno.TryAgain, $"filesystem {id} has stopped; try again");

        var advice = question is Finish or Correct ? "the outcome is not known" : "try again";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(end, cancel);
        limit.CancelAfter(timeout);
        try
        {
            var isForDirectory = question is Correct or FstProtocol.WhoOwns;
            return await (
                isForDirectory
                    ? actor.Ask<object>(question, Timeout.InfiniteTimeSpan, limit.Token)
                    : LocalAsk.AskAsync(actor, question, limit.Token)
            );
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            var why =
                end.IsCancellationRequested ? $"has stopped; {advice}"
                : question is Repair { Found.Replica.Capability.File: var file } ? $"is repairing file {file}"
                : $"did not answer in time; {advice}";
            throw new EosException(Errno.TryAgain, $"filesystem {id} {why}");
        }
    }
}
