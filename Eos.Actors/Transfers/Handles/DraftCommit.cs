using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Commits a draft: applies the written ranges to the file's newest generation as an update, or uploads the file if it
/// is not stored yet. A commit is retried if it conflicts with another writer. After a lost response, the next open
/// tells whether it has succeeded, because the same changes could then undo those of another writer.
/// </summary>
internal sealed class DraftCommit(HandleDependencies dependencies, Draft draft, DiskLane lane, Capability opened)
{
    /// <summary>The max attempts for a missing file. A file being moved is briefly in neither directory.</summary>
    private const int MaxAttemptsIfMissing = 5;
    private const int MinAttempts = 3;

    /// <summary>The timeout multiplier when waiting for other writers or for replicas being created.</summary>
    private const int ConflictTimeoutFactor = 30;
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(2);

    private readonly UpdateFaults _faults = new();

    /// <summary>Whether the last attempt failed on a filesystem that the next one can do without.</summary>
    private bool _mayMove;

    /// <summary>
    /// Whether the draft's space is freed as it is sent, because a second copy doesn't fit on the disk.
    /// </summary>
    private bool _isInPlace;

    /// <summary>Only one attempt gets the draft's data: after a failed sync, another would falsely succeed.</summary>
    private bool _mayOffer;

    /// <summary>Whether freeing the draft has begun, which rules out a retry.</summary>
    public bool IsConsumed { get; private set; }

    /// <summary>The last attempt if it was sent completely and may have succeeded, or null.</summary>
    public Capability? Unanswered { get; set; }

    /// <summary>
    /// The time of the last change if an earlier connection or process may have stored a new length, or null. The
    /// commit fails if another writer has modified the file since, because it could cut off that writer's data.
    /// </summary>
    public Instant? MayBeCutSince { get; init; }

    private Instant Modified => opened.Modified ?? draft.Modified;

    /// <summary>Whether the disk is short of space, assuming that it receives all copies of the file.</summary>
    private bool IsLowOnSpace => draft.Space.FreeBytes < 2 * opened.Content.Layout.PhysicalOf((ulong)draft.Bytes);

    /// <summary>Completes when the changes are durable on all locations and the draft is empty.</summary>
    /// <exception cref="EosException">ESTALE if the file was removed; EAGAIN if the outcome may be unknown.</exception>
    public async Task RunAsync(Instant? goneSince)
    {
        var clock = dependencies.Server.Clock;
        var began = clock.Now;
        _mayOffer = await (draft.Bytes > DiskLane.TurnBytes ? lane : lane.Express).RunAsync(draft.TrySeal);
        await lane.Express.RunAsync(() =>
        {
            if (draft.Space.IsReserved || IsLowOnSpace)
                draft.Space.Release();
        });
        for (var tries = 1; ; tries++)
        {
            var tried = clock.Now;
            var turn = TimeSpan.Zero;
            var grant = default(ChainGrant);
            try
            {
                var size = draft.Basis.IsStored ? default(ulong?) : (ulong)draft.Length;
                var ask = new DraftReopenRequest(draft.Capability, draft.Basis.File, Modified, size)
                {
                    DisconnectedAt = MayBeCutSince ?? goneSince,
                    IsInPlace = _isInPlace,
                    Avoided = _faults.Avoided,
                    FirstOffset = Math.Min(
                        draft.MinLength ?? long.MaxValue,
                        draft.Extents is [var first, ..] ? first.Start : long.MaxValue
                    ),
                };
                grant = DraftReopenRequest.GrantOf(await dependencies.Reopen(ask, CancellationToken.None));
                if (WasCommittedBefore(grant.Capability))
                    await RestartAsync(grant.Capability.File, grant.Capability.Content.Size ?? 0);
                else
                    await StoreAsync(grant);
                return;
            }
            catch (EosException failure) when (IsConsumed)
            {
                throw IsTransient(failure.Why) ? new EosException(Errno.TryAgain, failure.Message) : failure;
            }
            catch (EosException failure) when (_mayMove || (grant is null && _faults.StopAvoidingAfter(failure)))
            {
                _mayMove = false;
            }
            catch (EosException full) when (full.Why == Errno.NoSpace)
            {
                if (!await lane.Express.RunAsync(() => MayGoInPlace(goneSince)))
                    throw;
                _isInPlace = true;
            }
            catch (EosException failure) when (failure.Why == Errno.NoEntry)
            {
                if (tries >= MaxAttemptsIfMissing)
                    throw new EosException(Errno.Stale, failure.Message);
            }
            catch (EosException failure) when (IsTransient(failure.Why))
            {
                var hasMet = failure.Why is Errno.Busy or Errno.Stale;
                turn = hasMet ? clock.Now - tried : TimeSpan.Zero;
                if (
                    tries >= MinAttempts
                    && clock.Now - began > (hasMet ? ConflictTimeoutFactor : 1) * dependencies.Timeout
                )
                    throw new EosException(Errno.TryAgain, failure.Message);
            }
            await dependencies.Pause(RetryDelay(tries, turn));
        }
    }

    /// <summary>Makes one commit attempt with a capability from the gateway.</summary>
    public async Task StoreAsync(ChainGrant to)
    {
        var file = to.Capability.File;
        var isWhole = to.Capability.Updates is null;
        var basis = draft.Basis with { File = file, MayBeCut = draft.MinLength is not null };
        if (isWhole || basis != draft.Basis) // Lets the next attempt check whether this one succeeded.
            await lane.Express.RunAsync(() => draft.Rebase(basis));
        var damage = default(DiskFault);
        var isEncodedOnTheWay = isWhole && to.Capability.Content.Layout.IsCoded;
        var offer = _mayOffer && !_isInPlace && !isEncodedOnTheWay ? draft.Offer(to.Capability.Open) : null;
        _mayOffer = false;
        Unanswered = null;
        PeerReplica stored;
        try
        {
            var size = isWhole && !_isInPlace ? (ulong?)draft.Length : null;
            stored = await dependencies.Server.Peers.StoreAsync(to, size, SendAsync, Modified, CancellationToken.None);
        }
        catch (PeerFault fault)
        {
            if (fault.Why is Errno.Busy or Errno.Stale)
                Unanswered = null;
            if (damage is not null)
                throw damage;
            _mayMove = !isWhole && _faults.Add(fault.Fs, fault.Why, dependencies.Server.Clock.Now);
            throw new EosException(ErrnoOf(fault), fault.Message + _faults.Explanation);
        }
        finally
        {
            await lane.CloseAsync(offer);
        }
        await RestartAsync(file, stored.Size);

        async Task SendAsync(Stream into, CancellationToken cancel)
        {
            var buffer = ArrayPool<byte>.Shared.Rent(DraftLog.MaxBodySize);
            try
            {
                await (isWhole ? SendWholeAsync(into, buffer, cancel) : SendChangesAsync(into, buffer, cancel));
                Unanswered = to.Capability;
            }
            catch (DiskFault fault)
            {
                damage = fault;
                throw;
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    /// <exception cref="EosException">EEXIST, which ends the draft, if a new length may be stored already.</exception>
    private bool WasCommittedBefore(Capability next)
    {
        if (Unanswered is not { } sent || next.Updates is null)
            return false;
        if (sent.Updates is null)
            return sent.File == next.File;

        return UpdateAttempt.Of(sent).WasCommittedBefore(next)
            ?? (draft.MinLength is null ? false : throw new EosException(Errno.Exists, UpdateAttempt.UnknownResize));
    }

    private async Task RestartAsync(FileId file, ulong size)
    {
        await lane.Express.RunAsync(() => draft.Restart(new DraftBasis(file, (long)size, IsStored: true)));
        Unanswered = null;
    }

    /// <summary>Checks whether to commit in place. Not after a disconnect: a failure would go unnoticed.</summary>
    private bool MayGoInPlace(Instant? goneSince) =>
        !_isInPlace && !draft.Basis.IsStored && goneSince is null && IsLowOnSpace;

    /// <summary>
    /// Maps a peer's error. Only the gateway may report a file as missing or forbidden: a server may lack another
    /// writer's changes, or have taken over another server's port.
    /// </summary>
    private static Errno ErrnoOf(PeerFault fault) =>
        fault.Why switch
        {
            Errno.NoEntry or Errno.Exists => Errno.Stale, // The gateway decides on the retry.
            Errno.AccessDenied or Errno.NotPermitted or Errno.KeyExpired or Errno.NoDevice => Errno.TryAgain,
            Errno.ReadOnly => Errno.TryAgain, // The gateway chooses other filesystems.
            var why => why,
        };

    private static bool IsTransient(Errno why) =>
        why
            is Errno.Busy
                or Errno.Stale
                or Errno.TryAgain
                or Errno.InputOutput
                or Errno.TimedOut
                or Errno.Communication
                or Errno.NoNetwork
                or Errno.NetworkUnreachable;

    /// <summary>Returns a jittered delay, long enough for one of the conflicting writers to finish.</summary>
    private TimeSpan RetryDelay(int tries, TimeSpan took)
    {
        var max =
            TimeSpan.FromTicks(Math.Min(InitialRetryDelay.Ticks << Math.Min(tries, 10), MaxRetryDelay.Ticks)) + took;
        return max * (0.5 + ((uint)HashCode.Combine(opened.Open, tries) % 100 / 100.0));
    }

    private DiskLane LaneFor(DraftExtent extent) => lane.ForPiece(extent.Record, extent.Length);

    private async Task SendChangesAsync(Stream to, byte[] buffer, CancellationToken cancel)
    {
        if (draft.MinLength is { } cut)
            await UpdateFrames.WriteLengthAsync(to, cut, cancel);
        foreach (var extent in draft.Extents)
        {
            var bytes = await LaneFor(extent).RunAsync(() => draft.Read(extent, buffer), cancel);
            await UpdateFrames.WriteAsync(to, extent.Start, bytes, cancel);
        }
        if (draft.MinLength is not null)
            await UpdateFrames.WriteLengthAsync(to, draft.Length, cancel);
    }

    private async Task SendWholeAsync(Stream to, byte[] buffer, CancellationToken cancel)
    {
        var sent = 0L;
        var consume = (IsConsumed = _isInPlace) ? draft.Space.Consume(draft.Extents) : null;
        foreach (var extent in draft.Extents)
        {
            await SendZerosAsync(to, buffer, extent.Start - sent, cancel);
            var bytes = await LaneFor(extent).RunAsync(() => draft.Read(extent, buffer), cancel);
            if (consume is not null)
                await lane.Express.RunAsync(() => consume(extent), cancel);
            await to.WriteAsync(bytes, cancel);
            sent = extent.End;
        }
        await SendZerosAsync(to, buffer, draft.Length - sent, cancel);
    }

    private static async Task SendZerosAsync(Stream to, byte[] buffer, long count, CancellationToken cancel)
    {
        Array.Clear(buffer, 0, (int)Math.Min(count, buffer.Length));
        for (; count > 0; count -= buffer.Length)
            await to.WriteAsync(buffer.AsMemory(0, (int)Math.Min(count, buffer.Length)), cancel);
    }
}
