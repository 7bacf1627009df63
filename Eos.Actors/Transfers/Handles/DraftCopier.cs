using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Copies the data that a draft collects to the disks of the other replicas while its client writes, so that the commit
/// need not send it. The client never waits for that, and no copy is needed for a commit. Not thread-safe.
/// </summary>
/// <param name="opened">The capability of the draft's open.</param>
internal sealed class DraftCopier(
    HandleDependencies dependencies,
    IFilesystemGate gate,
    Draft draft,
    DiskLane lane,
    Capability opened
)
{
    /// <summary>How long a commit waits for copies that make no progress, before it does without them.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(1);

    private readonly OpSource _ids = OpSource.Fresh();
    private readonly List<DraftCopyLink> _links = [];

    /// <summary>The latest capability, whose locations the next commit probably has too.</summary>
    private Capability _latest = opened;
    private OpId _id;
    private long _queuedBytes;

    /// <summary>The bytes that are worth a request, and a segment at the other location.</summary>
    private long StepBytes => 2 * (gate.Disk.Offers?.CopiedBytes ?? DraftOffers.DefaultCopiedBytes);

    /// <summary>Sends what the draft has collected since the last call. Call it after each change.</summary>
    public void Advance()
    {
        if (draft.CollectedBytes < _queuedBytes)
            Reset();
        if (draft.CollectedBytes - _queuedBytes < StepBytes || _latest.Content.Layout.IsCoded)
            return;

        if (_queuedBytes == 0)
            Begin();
        QueueUpTo(draft.CollectedBytes);
    }

    /// <summary>Sends the rest of the data, and the ranges that sealing it has changed.</summary>
    public void Finish(SealedData data)
    {
        var sent = _queuedBytes;
        QueueUpTo(data.Length);
        foreach (var (at, length) in data.Rewritten.Where(range => range.At < sent))
            _links.ForEach(link => link.Add(new ByteSpan(at, length)));
        _links.ForEach(link => link.End());
    }

    /// <summary>Waits for the copies at the locations of an attempt. Call it after <see cref="Finish"/>.</summary>
    /// <returns>Null if the head lacks the data, or another writer has changed the file's length.</returns>
    public async Task<DraftSource?> FindSourceAsync(Capability attempt)
    {
        _latest = attempt;
        var links = _links.FindAll(link => !attempt.Content.Layout.IsCoded && attempt.Locations.Contains(link.Fs));
        if (attempt.Updates is not null && attempt.Content.Size != (ulong)draft.Basis.Length)
            return null;

        var all = Task.WhenAll(links.Select(link => link.Completion));
        for (var sent = -1L; !all.IsCompleted && links.Sum(link => link.SentBytes) is var now && now > sent; sent = now)
            await Task.WhenAny(all, dependencies.Pause(MaxStall));

        List<FsId> holders = [gate.Id];
        foreach (var link in links)
            if (link.Completion.IsCompletedSuccessfully && await link.Completion)
                holders.Add(link.Fs);
        return holders.Contains(attempt.Places[0].Fs) ? new(_id, draft.Basis.Length, [.. holders]) : null;
    }

    /// <summary>Drops the copies.</summary>
    /// <param name="committed">The source of a successful commit, whose holders have used their copies up.</param>
    public void Reset(DraftSource? committed = null)
    {
        foreach (var link in _links.Where(link => committed?.Holders.Contains(link.Fs) != true))
            _ = link.DropAsync();
        _links.Clear();
        _queuedBytes = 0;
    }

    private void Begin()
    {
        _id = _ids.Next();
        var capability = new Capability(
            CapabilityOperation.CopyDraft,
            _latest.Open,
            _latest.File,
            _latest.Directory,
            _latest.Path,
            _latest.Places,
            _latest.Content,
            _latest.Grant
        )
        {
            Draft = new(_id, draft.Basis.Length, []),
        };
        for (var position = 0; position < capability.Places.Length; position++)
            if (capability.Places[position].Fs != gate.Id)
                _links.Add(new DraftCopyLink(dependencies, new ChainGrant(capability, "", position), ReadAsync));
    }

    private void QueueUpTo(long end)
    {
        if (end > _queuedBytes)
            _links.ForEach(link => link.Add(new ByteSpan(_queuedBytes, end - _queuedBytes)));
        _queuedBytes = end;
    }

    private ValueTask ReadAsync(Memory<byte> into, long at) =>
        lane.ForPiece(at, into.Length).RunAsync(() => draft.ReadCollected(into.Span, at));
}
