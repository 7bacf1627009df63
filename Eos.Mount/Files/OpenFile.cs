using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Mount;

/// <summary>
/// The bytes of a file that programs have open: those of the instance, and over them the changes that are not
/// committed. All descriptors of one mount share it. Its methods are called in a turn of <see cref="Turns"/>.
/// </summary>
internal sealed class OpenFile(Node node, MountParts parts) : IDisposable
{
    /// <summary>An open file up to this size is copied here before this mount removes it.</summary>
    private const ulong MaxCopied = 1 << 30;

    private const int PieceSize = 1 << 20;

    private static readonly Shape<MessageKind> RemainsCodec = new(
        "mount-remains",
        (v, w) => w.UInt(1, (ulong)v),
        r => (MessageKind)r.UInt(1)
    );

    /// <summary>The stored bytes of a file that was removed.</summary>
    private Spool? _remains;

    public Node Node => node;

    public Turns Turns { get; } = new();

    public FileLocks Locks => field ??= new FileLocks(this, parts);

    public FileHold Hold => field ??= new FileHold(this, parts);

    /// <summary>Descriptors, and requests that use it without one.</summary>
    public int Users { get; set; }

    /// <summary>Those of the descriptors that may read.</summary>
    public List<StoredReader> Readers { get; } = [];

    /// <summary>Null: all is committed.</summary>
    public Changes? Changes { get; private set; }

    /// <summary>It needs nothing of the instance.</summary>
    public bool HasAllBytes => _remains is not null || node.Stored.Size == 0 || Changes?.Kept == 0;

    public long Length => Changes?.LengthOver(node.Stored.Size) ?? (long)node.Stored.Size;

    /// <summary>Where the next append goes.</summary>
    public long End => Changes is { AreAppends: true, Written.End: > 0 and var end } ? end : Length;

    /// <summary>Gives the files that are open what the last worker had of them.</summary>
    public static void Inherit(MountParts parts, Dictionary<ulong, OpenFile> open)
    {
        foreach (var (id, changes) in Changes.Inherit(parts))
        {
            if (open.TryGetValue(id, out var file))
                file.Changes = changes;
            else
                changes.Dispose(); // of a request that comes again
        }

        foreach (var (id, spool) in parts.Journal.Inherited(Table.Remains, RemainsCodec))
        {
            if (open.TryGetValue(id, out var file))
                file._remains = parts.Spools.Inherit(spool);
            else
                parts.Journal.Remove(Table.Remains, id);
        }

        FileHold.Inherit(parts, open);
        parts.Save();
        parts.Spools.FreeInherited();
    }

    /// <returns>How many bytes; less than wanted only at the end.</returns>
    public async Task<int> ReadAsync(StoredReader reader, long offset, Memory<byte> into)
    {
        var count = 0;
        await RepeatAsync(reader.Client, async retries =>
        {
            count = (int)Math.Clamp(Length - offset, 0, into.Length);
            var kept = Math.Min((long)node.Stored.Size, Changes?.Kept ?? long.MaxValue);
            var stored = (int)Math.Clamp(kept - offset, 0, count);
            var isOverwritten =
                Changes?.Written.Within(offset, offset + stored).FirstOrDefault() == (offset, offset + stored);
            into.Span[stored..count].Clear();
            if (_remains is not null && node.IsRemoved)
                _remains.Read(offset, into.Span[..stored]);
            else if (stored > 0 && !isOverwritten)
                await reader.ReadAsync(offset, into[..stored], retries);
        });
        Changes?.Overlay(offset, into.Span[..count]);
        return count;
    }

    /// <summary>Begins the download, so that the reader gets this version though it is replaced soon.</summary>
    public Task BeginReadingAsync(StoredReader reader) =>
        RepeatAsync(reader.Client, retries => node.Stored.Size > 0 ? reader.BeginAsync(retries) : Task.CompletedTask);

    /// <summary>Comes before <see cref="Write"/>.</summary>
    /// <param name="offset">Null: the end of the file.</param>
    /// <exception cref="EosException">EDQUOT: the file may not grow that far.</exception>
    public async Task AdmitAsync(EosClient writer, long? offset, long count)
    {
        // more appends would make those that may be in the file already look different
        var areDoubted = Changes is { AreAppends: true, Doubt: not null };
        if (areDoubted || (Changes is not null && Changes.Writer != writer)) // each stores by his own rights
            await CommitAsync();

        await Hold.AdmitAsync(writer, () => (offset ?? End) + count);
    }

    public void Write(EosClient writer, long offset, ReadOnlySpan<byte> bytes, bool isAppend) =>
        ChangesOf(writer).Write(isAppend ? End : offset, bytes, isAppend);

    /// <summary>
    /// Stored bytes are cut at once: a later commit would also cut what others have written meanwhile. Only a truncate
    /// to 0 may wait for the new bytes, so that a rewrite that fails leaves the old ones. The caller has just asked
    /// the instance about the file.
    /// </summary>
    /// <param name="mayWait">A descriptor is open, whose `close` commits.</param>
    public async Task TruncateAsync(EosClient writer, long length, bool mayWait)
    {
        await AdmitAsync(writer, length, 0);
        var hadChanges = Changes is not null;
        var changes = ChangesOf(writer);
        changes.Truncate(length, StoredVersion.Of(node.Stored), mayWait);
        if (!mayWait || changes.Kept > 0 || (length > 0 && Hold.WritesThrough))
            await CommitLastAsync(hadChanges);
    }

    /// <summary>Makes the file at least so long. It comes after <see cref="AdmitAsync"/>.</summary>
    public async Task ExtendAsync(EosClient writer, long length)
    {
        if (length <= Length)
            return;

        var hadChanges = Changes is not null;
        ChangesOf(writer).Extend(length);
        if (Hold.WritesThrough)
            await CommitLastAsync(hadChanges);
    }

    /// <summary>Commits a change before its call returns. If it is the only one, a failure undoes it.</summary>
    public async Task CommitLastAsync(bool hadChanges)
    {
        try
        {
            await CommitAsync();
        }
        catch when (!hadChanges)
        {
            DropChanges();
            throw;
        }
    }

    /// <summary>Returns when the instance has all changes. After a failure they stay, and can be tried again.</summary>
    public async Task CommitAsync()
    {
        if (Changes is not { } changes || (node.IsRemoved && !await Hold.IsRestoredAsync(changes.Writer)))
            return;

        changes.WaitingSince = SystemClock.Instance.Now;
        if (changes is { HasLength: false, Written.Bytes: 0 }) // its one write has failed
        {
            DropChanges();
            return;
        }

        await Locks.ConfirmAsync();
        var commit = new FileCommit(this, parts, changes).RunAsync();
        try
        {
            await parts.Leases.ChangingAsync(node, commit);
        }
        catch (EosException) when (node.IsRemoved)
        {
            return; // as on a local disk, its programs go on with a file that has no name
        }

        Hold.NoteCommit();
        var isExact = await commit;
        if (isExact)
        {
            parts.Leases.NoteOwn(node, changes.Writer);
            (node.Cached, node.IsUnread) = (node.Stored, false); // all its bytes have come through the kernel
        }

        DropChanges();
        parts.Channel.ExpireAttributes(node.Id);
        if (changes.Settings is { } settings)
            await CompleteAsync(changes.Writer, settings, isExact);
    }

    /// <summary>Copies the stored bytes here, so that programs can go on when the last name is removed.</summary>
    public async Task KeepBytesAsync()
    {
        DropRemains();
        if (Readers is not [var first, ..] || node.Stored.Size is 0 or > MaxCopied || Changes?.Kept == 0)
            return;

        using var reader = new StoredReader(node, first.Client);
        var buffer = new byte[Math.Min(PieceSize, node.Stored.Size)];
        var copy = parts.Spools.Take();
        try
        {
            var length = 0;
            for (var at = 0L; at < (long)node.Stored.Size; at += length)
            {
                await RepeatAsync(reader.Client, retries =>
                {
                    length = (int)Math.Clamp((long)node.Stored.Size - at, 0, buffer.Length);
                    return reader.ReadAsync(at, buffer.AsMemory(0, length), retries);
                });
                copy.Write(at, buffer.AsSpan(0, length));
            }

            _remains = copy;
            parts.Journal.Put(Table.Remains, node.Id, RemainsCodec, copy.Id);
        }
        finally
        {
            if (_remains != copy)
                copy.Dispose();
        }
    }

    public void Dispose()
    {
        if (Changes is not null)
            node.Cached = null;
        DropChanges();
        DropRemains();
    }

    private Task<bool> RepeatAsync(EosClient client, Func<Retries, Task> attempt)
    {
        var retries = new Retries(client);
        return retries.RunAsync(
            async () =>
            {
                await attempt(retries);
                return true;
            },
            () => Hold.LocateAsync(client, MountProtocol.Rights.Read)
        );
    }

    /// <summary>Sends the deferred settings that the commit has not taken along.</summary>
    private async Task CompleteAsync(EosClient writer, FileSettings settings, bool isKnown)
    {
        if (!isKnown)
            await parts.Finder.LocateAsync(node, writer);
        if (settings.Mode is { } mode && mode != node.Stored.Attributes.Mode)
            await parts.Finder.ChangeAsync(node, writer, (head, path) =>
                new GatewayProtocol.ChangeMode(head, path, mode)
            );
        if (settings.Accessed is { } accessed && accessed != node.Stored.Accessed)
            await parts.Finder.ChangeAsync(node, writer, (head, path) =>
                new MountProtocol.ChangeTimes(head, path, accessed, null)
            );
    }

    private Changes ChangesOf(EosClient writer)
    {
        Locks.RefuseIfLost();
        Changes ??= new Changes(node.Id, parts, parts.Spools.Take(), writer);
        Changes.Writer = writer;
        return Changes;
    }

    private void DropRemains()
    {
        if (_remains is null)
            return;

        parts.Journal.Remove(Table.Remains, node.Id);
        parts.Save();
        _remains.Dispose();
        _remains = null;
    }

    private void DropChanges()
    {
        Changes?.Dispose();
        Changes = null;
    }
}
