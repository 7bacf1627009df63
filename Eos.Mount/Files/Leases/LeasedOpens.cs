using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Api.PrefetchProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Records that the server allowed a caller to read a file in a directory.</summary>
/// <param name="Ticket">The ticket, or null for a small file that was not held open on the server.</param>
internal sealed record CheckedOpen(Node Directory, RequestStamp Stamp, Ticket? Ticket);

/// <summary>
/// Opens files for reading without a request while a binding lease covers an earlier permission check. When programs
/// open many small files in a row, the following files are checked and prefetched in batches.
/// </summary>
internal sealed class LeasedOpens(MountContext mount)
{
    private const int MaxDirectories = 32;

    /// <summary>Credits limit speculative work: each prefetched file costs one credit.</summary>
    private const int InitialCredit = 16,
        CreditPerMiss = 4,
        CreditPerHit = 3,
        MinBatch = 24;

    private static readonly TimeSpan DownloadTimeout = TimeSpan.FromSeconds(2);

    private readonly OrderedDictionary<Node, Batch> _batches = [];

    /// <summary>Opens a file under a lease. Returns false if a request to the server is needed.</summary>
    public async Task<bool> TryOpenAsync(Handle handle)
    {
        var node = handle.File.Node;
        if (handle.Writes || node is not { FullPath: null, Names: [.., var (directory, name)] })
            return false;

        if (
            node.LastOpen is { } last
            && last.Directory == directory
            && mount.Leases.IsCurrent(directory, last.Stamp, handle.Client)
        )
        {
            if (last.Ticket is { } ticket)
                handle.File.Hold.Resume(handle.Client, ticket);
            return true;
        }

        if (!mount.Leases.AreBinding || !IsSmall(node.Stored))
            return false;

        var batch = BatchOf(directory);
        if (!batch.Fetching.IsCompleted)
            await batch.Fetching;
        if (TryTake())
            return true;

        batch.Credit = Math.Min(MaxFiles, batch.Credit + CreditPerMiss);
        var reached = Node.IsInSnapshot(directory) ? mount.Leases.Stamp(handle.Client) : directory.LastPathRequest;
        if (
            batch.Credit < MinBatch
            || reached is null
            || reached.OwnTick != reached.Tick // The program is writing the directory, and reads back one file.
            || !mount.Leases.CoversPrefetch(directory, reached, handle.Client)
        )
            return false;

        await (batch.Fetching = FetchAsync(batch, directory, name, handle.Client));
        return TryTake();

        bool TryTake()
        {
            if (
                !batch.Files.TryGetValue(name, out var file)
                || batch.Stamp?.ForName(name).ForAccessTo(file.Entry!) is not { } asked
                || !mount.Leases.CoversPrefetch(directory, asked, handle.Client)
                || !batch.Files.Remove(name)
                || !node.Matches(file.Entry!)
            )
                return false;

            batch.Credit = Math.Min(MaxFiles, batch.Credit + CreditPerHit);
            mount.Nodes.Update(node, file.Entry!, asked.Tick);
            mount.Leases.RecordLookup(node, batch.Stamp);
            node.LastOpen = new CheckedOpen(directory, asked, null);
            handle.Reader.Adopt(file);
            return true;
        }
    }

    /// <summary>Records an open that the server allowed, so that later opens can reuse the check.</summary>
    public void RecordOpen(Handle handle, RequestStamp asked)
    {
        var node = handle.File.Node;
        var ticket = handle.File.Hold.TicketOf(handle.Client);
        if (
            handle.Writes
            || node is not { FullPath: null, Stored.NeedsOpen: false, Names: [.., var (directory, name)] }
            || (ticket is null && node.Stored.Size > Capability.SmallBytes)
        )
            return;

        if (
            asked.ForName(name).ForAccessTo(node.Stored) is { } stamp
            && mount.Leases.AcquirePath(directory, stamp, isUrgent: true)
        )
            node.LastOpen = new CheckedOpen(directory, stamp, ticket);
    }

    /// <summary>
    /// Records that the creator of a file may read it, which the server has checked with the creation.
    /// </summary>
    public void RecordCreation(Node file, RequestStamp asked, Api.MountProtocol.Rights granted)
    {
        // That check assumes that the mode lets the owner read and write.
        if (
            granted.HasFlag(Api.MountProtocol.Rights.Read)
            && (file.Stored.Attributes.Mode & Modes.OwnerReadWrite) == Modes.OwnerReadWrite
            && file.Names is [var (directory, name)]
            && asked.ForName(name).ForAccessTo(file.Stored) is { } stamp
        )
            file.LastOpen = new CheckedOpen(directory, stamp, Ticket: null);
    }

    /// <summary>
    /// Runs an own change that leaves the access to a file as it is, so that its last check stays valid.
    /// </summary>
    /// <param name="change">Returns whether it has updated the node with an entry from the server.</param>
    public async Task<bool> KeepThroughAsync(Node file, Func<Task<bool>> change)
    {
        var last = file.LastOpen;
        var isValid = last is not null && mount.Leases.OwnChanges.IsReflected(last.Directory.Stored.Id, last.Stamp);
        var isExact = await change();
        if (isValid && isExact && file is { LastLookup.Stamp.OwnTick: var tick, Stored.Size: <= Capability.SmallBytes })
            file.LastOpen = last! with { Stamp = last.Stamp with { OwnTick = tick } };
        return isExact;
    }

    private static bool IsSmall(Entry entry) =>
        entry is { Kind: EntryKind.File, Size: > 0 and <= Capability.SmallBytes };

    private Batch BatchOf(Node directory)
    {
        if (!_batches.ContainsKey(directory) && _batches.Count >= MaxDirectories)
            _batches.RemoveAt(0);
        return _batches.GetValueOrDefault(directory) ?? (_batches[directory] = new Batch());
    }

    private async Task FetchAsync(Batch batch, Node directory, string first, EosClient caller)
    {
        try
        {
            if (!mount.Listings.EntriesOf(directory).Any())
                await mount.Listings.ReadAsync(directory, "", caller);
            var names = ChooseNames(directory, first, caller, batch.Credit);
            var (asked, at) = (mount.Leases.Stamp(caller), Address.Of(directory));
            var files =
                names.Count < 2
                    ? []
                    : (
                        await caller.AskAsync<Prefetched>(
                            head => new Prefetch(at.ApplyTo(head), at.Path, [.. names]) { IncludesHardLinks = true },
                            default
                        )
                    ).Files;
            batch.Credit -= files.IsEmpty ? MaxFiles * CreditPerMiss : names.Count;
            foreach (var id in files.SelectMany(file => file.Entry!.AccessPath).Distinct())
                mount.Leases.Acquire(id, asked);
            var whole = await Task.WhenAll(files.Select(file => DownloadAsync(file, caller)));
            (batch.Stamp, batch.Files) = (asked, whole.ToDictionary(file => file.Entry!.Name));
        }
        catch (EosException refused) when (refused.Why != Errno.NoNetwork)
        {
            batch.Credit = int.MinValue; // Stop prefetching; the individual opens report any error.
        }
    }

    /// <summary>
    /// Downloads data that is neither inline nor cached by the kernel. On failure, the open downloads it.
    /// </summary>
    private async Task<Redirect> DownloadAsync(Redirect file, EosClient caller)
    {
        if (!file.Bytes.IsEmpty || Node.IsSameVersion(mount.Nodes.Find(file.Entry!)?.Cached, file.Entry!))
            return file;

        using var timeout = new CancellationTokenSource(DownloadTimeout);
        try
        {
            using var response = await caller.DataPorts.OpenAsync(
                file,
                new ByteRange(0, (long)file.Size - 1),
                timeout.Token
            );
            var bytes = await response.Content.ReadAsByteArrayAsync(timeout.Token);
            return (ulong)bytes.Length == file.Size ? file with { Bytes = bytes } : file;
        }
        catch (Exception failure)
            when (failure
                    is EosException
                        or TransferFault
                        or IOException
                        or HttpRequestException
                        or OperationCanceledException
            )
        {
            return file;
        }
    }

    /// <summary>Selects the given file and the following ones that were not yet opened under the lease.</summary>
    private List<string> ChooseNames(Node directory, string first, EosClient caller, int count)
    {
        var entries = mount.Listings.EntriesOf(directory).Where(IsSmall).ToList();
        var start = Math.Max(0, entries.FindIndex(entry => entry.Name == first));
        var room = (long)MaxBytes;
        return
        [
            .. entries
                .Skip(start)
                .Concat(entries.Take(Node.IsInSnapshot(directory) ? 0 : start))
                .Where(entry =>
                    mount.Nodes.Find(entry)?.LastOpen is not { } last
                    || !mount.Leases.IsCurrent(directory, last.Stamp, caller)
                )
                .TakeWhile(entry => (room -= (long)entry.Size) >= 0)
                .Select(entry => entry.Name)
                .Prepend(first)
                .Distinct()
                .Take(count),
        ];
    }

    /// <summary>The most recent prefetch batch of a directory.</summary>
    private sealed class Batch
    {
        public int Credit { get; set; } = InitialCredit;

        /// <summary>The request that fetched the batch, or null if nothing was fetched yet.</summary>
        public RequestStamp? Stamp { get; set; }

        public Dictionary<string, Redirect> Files { get; set; } = [];

        public Task Fetching { get; set; } = Task.CompletedTask;
    }
}
