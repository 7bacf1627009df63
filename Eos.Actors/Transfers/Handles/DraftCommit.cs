using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Commits a draft: applies the written ranges to the file's newest generation as an update, or uploads the file if it
/// is not stored yet.
/// </summary>
internal sealed class DraftCommit(
    HandleDependencies dependencies,
    Draft draft,
    DiskLane lane,
    DraftCopier copier,
    Capability opened
) : IUpdateWriter
{
    /// <summary>When the client disconnected, or null if it has requested the commit.</summary>
    private Instant? _goneSince;

    /// <summary>Whether the last error is from a data server, and not from the gateway.</summary>
    private bool _isPeerError;

    /// <summary>
    /// Whether the draft's space is freed as it is sent, because a second copy doesn't fit on the disk.
    /// </summary>
    private bool _isInPlace;

    /// <summary>Only one attempt gets the draft's data: after a failed sync, another would falsely succeed.</summary>
    private bool _mayOffer;

    /// <summary>Whether freeing the draft has begun, which rules out a retry.</summary>
    public bool IsConsumed { get; private set; }

    public CommitAttempt? LastAttempt { get; set; }

    /// <inheritdoc cref="DraftWriter.IsOneRequest"/>
    public bool IsOneRequest { get; init; }

    /// <summary>
    /// The time of the last change if an earlier connection or process may have stored a new length, or null. The
    /// commit fails if another writer has modified the file since, because it could cut off that writer's data.
    /// </summary>
    public Instant? MayBeCutSince { get; init; }

    /// <summary>Returns <see cref="DraftReopenRequest.AbsentSince"/>, which can change between attempts.</summary>
    public Func<Instant?> AbsentSince { get; init; } = () => null;

    UpdateKind IUpdateWriter.Kind => draft.MinLength is null ? UpdateKind.Write : UpdateKind.Resize;

    /// <summary>
    /// Whether the client may have given up on this server and stored the new file through another. The file then
    /// overwrites only what had its name at the open, as after a disconnect.
    /// </summary>
    private bool MayBeResent => IsOneRequest && !draft.Basis.IsStored && opened.Handle is { Overwrites: true };

    private Instant Modified => opened.Modified ?? draft.Modified;

    /// <summary>Whether the disk is short of space, assuming that it receives all copies of the file.</summary>
    private bool IsLowOnSpace => draft.Space.FreeBytes < 2 * opened.Content.Layout.PhysicalOf((ulong)draft.Bytes);

    /// <summary>Completes when the changes are durable on all locations and the draft is empty.</summary>
    /// <exception cref="EosException">ESTALE if the file was removed; EAGAIN if the outcome may be unknown.</exception>
    public async Task RunAsync(Instant? goneSince)
    {
        _goneSince = goneSince;
        var data = await (draft.Bytes > DiskLane.TurnBytes ? lane : lane.Express).RunAsync(draft.Seal);
        _mayOffer = data is not null;
        if (data is not null)
            copier.Finish(data);
        else
            copier.Reset();
        await lane.Express.RunAsync(() =>
        {
            if (draft.Space.IsReserved || IsLowOnSpace)
                draft.Space.Release();
        });
        var retries = new TransferRetryPolicy(dependencies.Timeout)
        {
            ConflictTimeout = dependencies.ConflictTimeout,
            TimeoutErrno = Errno.TryAgain,
            Clock = dependencies.Server.Clock,
            Pause = dependencies.Pause,
        };
        try
        {
            await new UpdateCommit(this, retries).RunAsync();
        }
        catch (EosException error) when (ErrnoOf(error.Why) != error.Why)
        {
            throw new EosException(ErrnoOf(error.Why), error.Message);
        }
        finally
        {
            copier.Reset();
        }
    }

    async Task<OpenedAttempt?> IUpdateWriter.OpenAsync(AvoidedFilesystems avoided)
    {
        _isPeerError = false;
        var size = draft.Basis.IsStored ? default(ulong?) : (ulong)draft.Length;
        var byUpload = _isInPlace ? [] : avoided.ByUpload;
        var ask = new DraftReopenRequest(draft.Capability, draft.Basis.File, Modified, size)
        {
            DisconnectedAt = MayBeCutSince ?? _goneSince ?? (MayBeResent ? dependencies.Server.Clock.Now : null),
            AbsentSince = AbsentSince(),
            IsInPlace = _isInPlace,
            Avoided = draft.Basis.IsStored ? avoided.ByUpdate : byUpload,
            FirstOffset = Math.Min(
                draft.MinLength ?? long.MaxValue,
                draft.Extents is [var first, ..] ? first.Start : long.MaxValue
            ),
        };
        var grant = DraftReopenRequest.GrantOf(await dependencies.Reopen(ask, CancellationToken.None));
        return new(grant.Capability, () => StoreAsync(grant));
    }

    Task IUpdateWriter.OnAlreadyStoredAsync(Capability next) => RestartAsync(next.File, next.Content.Size ?? 0);

    async ValueTask<bool> IUpdateWriter.TryRecoverAsync(Exception failure)
    {
        var isFull = failure is EosException { Why: Errno.NoSpace } or TransferFault { Why: Errno.NoSpace };
        if (!isFull || !await lane.Express.RunAsync(MayGoInPlace))
            return false;

        _isInPlace = true;
        return true;
    }

    Task IUpdateWriter.PrepareRetryAsync(EosException error) =>
        IsConsumed
            ? throw new EosException(error.Why == Errno.NoSpace ? Errno.NoSpace : Errno.TryAgain, error.Message)
            : Task.CompletedTask;

    /// <remarks>EEXIST ends the draft.</remarks>
    EosException IUpdateWriter.UnknownOutcomeError(string text) => new(Errno.Exists, text);

    /// <summary>Makes one commit attempt with a capability from the gateway.</summary>
    /// <exception cref="TransferFault">A data server has failed or rejected the attempt.</exception>
    public async Task StoreAsync(ChainGrant to)
    {
        var file = to.Capability.File;
        var isWhole = to.Capability.Updates is null;
        var basis = draft.Basis with { File = file, MayBeCut = draft.MinLength is not null };
        if (isWhole || basis != draft.Basis) // Lets the next attempt check whether this one succeeded.
            await lane.Express.RunAsync(() => draft.Rebase(basis));
        var damage = default(DiskFault);
        var isEncodedOnTheWay = isWhole && to.Capability.Content.Layout.IsCoded;
        var isOffered = _mayOffer && !_isInPlace && !isEncodedOnTheWay;
        var source = isOffered ? await copier.FindSourceAsync(to.Capability) : null;
        var offer = isOffered ? draft.Offer(to.Capability.Open) : null;
        _mayOffer = false;
        var isSent = false;
        PeerReplica stored;
        try
        {
            var size = isWhole && !_isInPlace && source is null ? (ulong?)draft.Length : null;
            var grant = source is null ? to : WithSource(to, source);
            stored = await dependencies.Server.Peers.StoreAsync(grant, size, SendAsync, Modified, default);
            copier.Reset(source);
        }
        catch (PeerFault fault)
        {
            if (damage is not null)
                throw damage;
            _isPeerError = true;
            throw new TransferFault(fault.Fs, fault.Why, fault.Message)
            {
                Reason = fault.Reason,
                IsIncomplete = !isSent,
            };
        }
        finally
        {
            copier.Reset();
            await lane.CloseAsync(offer);
        }
        await RestartAsync(file, stored.Size);

        async Task SendAsync(Stream into, CancellationToken cancel)
        {
            using var sender = new DraftSender(draft, lane, source);
            try
            {
                IsConsumed = isWhole && _isInPlace;
                await (
                    isWhole ? sender.SendWholeAsync(into, IsConsumed, cancel) : sender.SendChangesAsync(into, cancel)
                );
                isSent = true;
            }
            catch (DiskFault fault)
            {
                damage = fault;
                throw;
            }
        }
    }

    private ChainGrant WithSource(ChainGrant to, DraftSource source)
    {
        var capability = to.Capability with { Draft = source };
        return new(capability, SignedCapability.Sign(capability, dependencies.Server.Keys().Current), to.Position);
    }

    private async Task RestartAsync(FileId file, ulong size)
    {
        await lane.Express.RunAsync(() => draft.Restart(new DraftBasis(file, (long)size, IsStored: true)));
        LastAttempt = null;
    }

    /// <summary>Checks whether to commit in place. Not after a disconnect: a failure would go unnoticed.</summary>
    private bool MayGoInPlace() => !_isInPlace && !draft.Basis.IsStored && _goneSince is null && IsLowOnSpace;

    /// <summary>Maps the error that has ended the commit to the one for the client.</summary>
    private Errno ErrnoOf(Errno why) =>
        why switch
        {
            // Only the gateway may report a file as missing or forbidden, because that ends the draft.
            Errno.NoEntry or Errno.Exists or Errno.ReadOnly or Errno.NoDevice when _isPeerError => Errno.TryAgain,
            Errno.AccessDenied or Errno.NotPermitted or Errno.KeyExpired when _isPeerError => Errno.TryAgain,
            Errno.NoEntry => Errno.Stale,

            // The client resends the file after a conflict, and EBUSY means "not stored".
            Errno.Exists when MayBeResent && LastAttempt is { HasFailed: false } => Errno.TryAgain,
            Errno.Exists when MayBeResent => Errno.Busy,
            _ => why,
        };
}
