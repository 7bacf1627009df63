using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Mount;

/// <summary>
/// Combines the stored data of an open file with its uncommitted changes. All of the mount's descriptors for the file
/// share one instance. Callers of its methods must hold <see cref="Mutex"/>, which readers may share.
/// </summary>
internal sealed class OpenFile(Node node, MountContext mount) : IDisposable
{
    /// <summary>The max size, in bytes, of an open file that is copied locally before this mount removes it.</summary>
    private const ulong MaxCopied = 1 << 30;

    private const int ChunkSize = 1 << 20;

    /// <summary>How many of the mount's ticks an append waits for its rest. A suspension takes no ticks.</summary>
    private const int TicksForRestOfAppend = 4;

    private static readonly Shape<MessageKind> LocalCopyCodec = new(
        "mount-remains",
        (v, w) => w.UInt(1, (ulong)v),
        r => (MessageKind)r.UInt(1)
    );

    /// <summary>A local copy of the stored data of a removed file.</summary>
    private Spool? _localCopy;

    /// <summary>The path of the file when it was last changed, or null if it had none.</summary>
    private string? _lastPath;

    private int _ticksForRest;

    public Node Node => node;

    /// <summary>The last known path, for the log.</summary>
    public string Path => NodeTable.PathOf(node) ?? _lastPath ?? Address.IdPathOf(node, node.Stored.Id);

    public AppendPosition Position => field ??= new AppendPosition(this, mount);

    /// <summary>Whether the last write may be the first part of an append, and must not be committed yet.</summary>
    public bool AwaitsRestOfAppend
    {
        get => _ticksForRest > 0;
        set => _ticksForRest = value ? TicksForRestOfAppend : 0;
    }

    public AsyncFifoMutex Mutex { get; } = new();

    public FileLocks Locks => field ??= new FileLocks(this, mount);

    public FileHold Hold => field ??= new FileHold(this, mount);

    public UpdateSeries Series { get; } = new(mount.SeriesClock);

    /// <summary>The number of descriptors, plus the requests that use the file without one.</summary>
    public int Users { get; set; }

    /// <summary>The readers of the descriptors that are open for reading.</summary>
    public List<StoredReader> Readers { get; } = [];

    /// <summary>The uncommitted changes, or null if there are none.</summary>
    public Changes? Changes { get; private set; }

    /// <summary>The commit that is running, or null.</summary>
    public FileCommit? Commit { get; set; }

    /// <summary>The data server that an unfinished read or commit has used last, or null.</summary>
    public GatewayProtocol.Redirect? DataServer { get; set; }

    /// <summary>Whether all data is available without the server.</summary>
    public bool HasAllBytes => _localCopy is not null || node.Stored.Size == 0 || Changes?.RetainedLength == 0;

    public long Length => Changes?.ResultingLength(node.Stored.Size) ?? (long)node.Stored.Size;

    /// <summary>The offset of the next append.</summary>
    public long End => Changes is { AreAppends: true, Written.End: > 0 and var end } ? end : Length;

    /// <summary>Restores the state of open files from the previous worker.</summary>
    public static void Inherit(MountContext parts, Dictionary<ulong, OpenFile> open)
    {
        foreach (var (id, changes) in Changes.Inherit(parts))
        {
            if (open.TryGetValue(id, out var file))
                file.Changes = changes;
            else
                changes.Dispose(); // The kernel resends the request that made these changes.
        }

        foreach (var (id, spool) in parts.Journal.Inherited(Table.Remains, LocalCopyCodec))
        {
            if (open.TryGetValue(id, out var file))
                file._localCopy = parts.Spools.Inherit(spool);
            else
                parts.Journal.Remove(Table.Remains, id);
        }

        FileHold.Inherit(parts, open);
        parts.Save();
        parts.Spools.FreeInherited();
    }

    public void Tick() => _ticksForRest = Math.Max(0, _ticksForRest - 1);

    /// <returns>The number of bytes read, which is less than requested only at the end of the file.</returns>
    public async Task<int> ReadAsync(StoredReader reader, long offset, Memory<byte> into)
    {
        var count = 0;
        await MountRetries.ReadAsync(this, reader.Client, async retries =>
        {
            count = (int)Math.Clamp(Length - offset, 0, into.Length);
            var kept = Math.Min((long)node.Stored.Size, Changes?.RetainedLength ?? long.MaxValue);
            var stored = (int)Math.Clamp(kept - offset, 0, count);
            var isOverwritten =
                Changes?.Written.Within(offset, offset + stored).FirstOrDefault() == (offset, offset + stored);
            into.Span[stored..count].Clear();
            if (_localCopy is not null && node.IsRemoved)
                _localCopy.Read(offset, into.Span[..stored]);
            else if (stored > 0 && !isOverwritten)
                await reader.ReadAsync(offset, into[..stored], retries);
        });
        Changes?.Overlay(offset, into.Span[..count]);
        return count;
    }

    /// <summary>
    /// Opens the data. Unless the server holds the file open, this starts the download, so that the reader gets this
    /// version even if the file is replaced soon.
    /// </summary>
    public Task BeginReadingAsync(StoredReader reader) => MountRetries.ReadAsync(this, reader.Client, retries =>
        {
            var isHeld = node.Stored.Size > Fst.Capability.SmallBytes && Hold.TicketOf(reader.Client) is not null;
            return node.Stored.Size > 0 ? reader.BeginAsync(retries, downloads: !isHeld) : Task.CompletedTask;
        });

    /// <summary>Checks the quota and prepares the file for <see cref="Write"/>.</summary>
    /// <param name="offset">The offset of the write, or null for an append.</param>
    /// <exception cref="EosException">The new size exceeds the quota (EDQUOT).</exception>
    public async Task PrepareWriteAsync(EosClient writer, long? offset, long count)
    {
        // Further appends would make it impossible to recognize those that may already be stored.
        var areDoubted = Changes is { AreAppends: true, PendingAttempt.HasFailed: false };
        if (areDoubted || (Changes is not null && Changes.Writer != writer)) // Commit as each writer.
            await CommitAsync();

        await Hold.PrepareWriteAsync(writer, () => (offset ?? End) + count);
    }

    public void Write(EosClient writer, long offset, ReadOnlySpan<byte> bytes, bool isAppend) =>
        ChangesOf(writer).Write(isAppend ? End : offset, bytes, isAppend);

    /// <summary>
    /// Truncates the file, whose entry the caller has just refreshed. Stored data is truncated immediately, since a
    /// later commit would also discard newer writes by others. Only a truncate to 0 may wait for the new data, so that
    /// a failed rewrite keeps the old content.
    /// </summary>
    /// <param name="mayWait">Whether a descriptor is open whose <c>close</c> will commit.</param>
    public async Task TruncateAsync(EosClient writer, long length, bool mayWait)
    {
        node.Pages.Reset();
        if (length == 0)
            await CommitBeforeReplacingAsync();
        await PrepareWriteAsync(writer, length, 0);
        var hadChanges = Changes is not null;
        var changes = ChangesOf(writer);
        changes.Truncate(length, StoredVersion.Of(node.Stored), mayWait);
        if (!mayWait || changes.RetainedLength > 0 || (length > 0 && Hold.WritesThrough))
            await CommitLastAsync(hadChanges);
    }

    /// <summary>Extends the file to at least the given length. Call <see cref="PrepareWriteAsync"/> first.</summary>
    public async Task ExtendAsync(EosClient writer, long length)
    {
        if (length <= Length)
            return;

        var hadChanges = Changes is not null;
        ChangesOf(writer).Extend(length);
        if (Hold.WritesThrough)
            await CommitLastAsync(hadChanges);
    }

    /// <summary>Commits a change before its system call returns. A failure undoes it if it is the only one.</summary>
    public async Task CommitLastAsync(bool hadChanges)
    {
        try
        {
            await (hadChanges ? CommitAsync() : StoreAsync());
        }
        catch when (!hadChanges)
        {
            DropChanges();
            throw;
        }
    }

    /// <summary>Commits changes to stored data that is about to become a version or be recycled.</summary>
    public async Task CommitBeforeReplacingAsync()
    {
        if (Changes is { Written.Bytes: > 0, RetainedLength: not 0 } && node.Stored.Size > 0)
            await StoreAsync()
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
    }

    /// <summary>Commits all changes to the server. After a failure, they are kept for a retry.</summary>
    public Task CommitAsync() => CommitAsync(isSync: false);

    /// <param name="isSync">Whether a program has asked for the commit, and keeps the file open.</param>
    public async Task CommitAsync(bool isSync)
    {
        try
        {
            await StoreAsync(isSync);
        }
        catch
        {
            KeepChanges();
            throw;
        }
    }

    /// <summary>Gives uncommitted writes a name in the spool, unless this mount has removed the file.</summary>
    public void KeepChanges()
    {
        if (
            Changes is not { Written.All: [var first, ..] } changes
            || node is { IsRemoved: true, IsRemovedElsewhere: false }
        )
            return;
        try
        {
            if (changes.Keep() is { } name)
                mount.Log($"{Path}: writes that could not be stored are kept in {name}, from offset {first.Start} on");
        }
        catch (IOException failure)
        {
            mount.Log($"{Path}: cannot keep the writes that could not be stored: {ErrorText.Of(failure)}");
        }
    }

    /// <summary>Gives up committing the changes, and leaves their writes in the spool.</summary>
    public void AbandonChanges()
    {
        if (Changes is null)
            return;
        KeepChanges();
        DropChanges();
        node.Cached = null;
        node.Pages.Reset();
        mount.Channel.InvalidateAttributes(node.Id);
    }

    private async Task StoreAsync(bool isSync = false)
    {
        if (Changes is not { } changes || (node.IsRemoved && !await Hold.IsRestoredAsync(changes.Writer)))
            return;

        changes.WaitingSince = SystemClock.Instance.Now;
        if (!changes.HasData) // Nothing was written yet, or the only write has failed.
        {
            DropChanges();
            await ApplySettingsAsync(changes, isKnown: true);
            return;
        }

        Position.KernelSize = Length;
        await Locks.ConfirmAsync();
        var run = new FileCommit(this, mount, changes);
        var wantsNext = Series.Count(isSync) && !Hold.WritesThrough;
        bool isExact;
        try
        {
            isExact = await mount.LeasedOpens.KeepThroughAsync(node, () =>
                mount.OwnChanges.TrackCommitAsync(node, changes.Writer, () => run.RunAsync(wantsNext))
            );
        }
        catch (EosException) when (node.IsRemoved)
        {
            return; // As on a local disk, programs continue to use the unlinked file.
        }

        Hold.OnCommitted(run.Series);
        if (isExact)
            (node.Cached, node.IsUnread) = (node.Stored, false); // All data passed through the kernel's cache.

        if (changes.RemoveKept() is { } kept)
            mount.Log($"{Path}: the writes are stored now, so {kept} is removed");
        DropChanges();
        mount.Channel.InvalidateAttributes(node.Id);
        await ApplySettingsAsync(changes, isExact);
    }

    /// <summary>Copies the stored data locally, so that programs can continue after the last name is removed.</summary>
    public async Task CopyLocallyAsync()
    {
        DropLocalCopy();
        if (Readers is not [var first, ..] || node.Stored.Size is 0 or > MaxCopied || Changes?.RetainedLength == 0)
            return;

        using var reader = new StoredReader(node, first.Client);
        var buffer = new byte[Math.Min(ChunkSize, node.Stored.Size)];
        var copy = mount.Spools.Rent();
        try
        {
            var length = 0;
            for (var at = 0L; at < (long)node.Stored.Size; at += length)
            {
                await MountRetries.ReadAsync(this, reader.Client, retries =>
                {
                    length = (int)Math.Clamp((long)node.Stored.Size - at, 0, buffer.Length);
                    return reader.ReadAsync(at, buffer.AsMemory(0, length), retries);
                });
                copy.Write(at, buffer.AsSpan(0, length));
            }

            _localCopy = copy;
            mount.Journal.Put(Table.Remains, node.Id, LocalCopyCodec, copy.Id);
        }
        finally
        {
            if (_localCopy != copy)
                copy.Dispose();
        }
    }

    public void Dispose()
    {
        AbandonChanges();
        DropLocalCopy();
    }

    /// <summary>Sends the deferred attributes that the commit did not apply.</summary>
    private async Task ApplySettingsAsync(Changes changes, bool isKnown)
    {
        if (changes is not { Settings: { } settings, Writer: var writer })
            return;
        if (!isKnown)
            await mount.Locator.LocateAsync(node, writer);
        if (settings.Mode is { } mode && mode != node.Stored.Attributes.Mode)
            await mount.ChangeAttributesAsync(node, writer, (head, path) =>
                new GatewayProtocol.ChangeMode(head, path, mode)
            );
        if (settings.Accessed is { } accessed && accessed != node.Stored.Accessed)
            await mount.ChangeAttributesAsync(node, writer, (head, path) =>
                new MountProtocol.ChangeTimes(head, path, accessed, null)
            );
    }

    /// <summary>Starts a set of changes. There must be none yet.</summary>
    public Changes BeginChanges(EosClient writer)
    {
        _lastPath = Path;
        return Changes = new Changes(node.Id, mount, mount.Spools.Rent(), writer);
    }

    private Changes ChangesOf(EosClient writer)
    {
        Locks.ThrowIfLost();
        var changes = Changes ?? BeginChanges(writer);
        changes.Writer = writer;
        if (node.Stored.SetIds == 0) // Otherwise the kernel must see that the write has cleared them.
            node.Pages.OnOwnWrite(Length);
        return changes;
    }

    private void DropLocalCopy()
    {
        if (_localCopy is null)
            return;

        mount.Journal.Remove(Table.Remains, node.Id);
        mount.Save();
        _localCopy.Dispose();
        _localCopy = null;
    }

    private void DropChanges()
    {
        Changes?.Dispose();
        (Changes, AwaitsRestOfAppend) = (null, false);
    }
}
