using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>
/// Tracks the server-side state of an open file: a ticket for each user, and the delegation that allows write
/// buffering. An instance with an older format grants neither, and all writes are buffered.
/// </summary>
internal sealed class FileHold(OpenFile file, MountContext mount)
{
    /// <summary>The delay before the first renewal. Most files are closed sooner and cause no server load.</summary>
    private static readonly TimeSpan FirstRenewal = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(10);

    private readonly FileTickets _tickets = new(file, mount);
    private readonly FileQuota _quota = new(file);
    private Instant _renewAt = BootClock.Instance.Now + FirstRenewal;
    private bool _isRenewing;
    private bool _isChecking;

    /// <summary>Whether this mount created the file and has not yet sent any data for it.</summary>
    private bool _awaitsFirstUpload;

    /// <summary>The client that must report the close to the server, or null if no report is needed.</summary>
    private EosClient? _holder;

    /// <summary>The client that holds the delegation, or null if there is no delegation.</summary>
    private EosClient? _delegationHolder;

    /// <summary>Whether the file is shared, and the delegation only keeps the parts of one append together.</summary>
    private bool _isReserved;

    /// <summary>Whether a commit has asked to keep the delegation, and may or may not have ended it.</summary>
    private bool _isUnconfirmed;

    /// <summary>The last request that confirmed the delegation, and the directory whose lease covers it.</summary>
    private (RequestStamp Asked, Node? Directory)? _lastCheck;

    /// <summary>The creator of a new file, if it may defer <see cref="FileSettings"/> to the first commit.</summary>
    public EosClient? DefersSettings { get; private set; }

    /// <summary>Whether an upload may have stored data under the id of the empty file.</summary>
    public bool MayHaveData { get; private set; }

    /// <summary>Whether the file was opened without a request, so only the directory lease protects it.</summary>
    public bool IsUnreported { get; private set; }

    public bool WritesThrough =>
        IsSupported
        && (_delegationHolder is null || _isReserved || _quota.Exceeds(file.Length, _quota.Granted))
        && !Node.IsRemoved;

    public bool IsDelegated => _delegationHolder is not null && !_isUnconfirmed;

    private bool IsSupported => mount.Leases.HasOpenState;

    private Node Node => file.Node;

    /// <summary>Restores the tickets of open files from the previous worker.</summary>
    public static void Inherit(MountContext parts, Dictionary<ulong, OpenFile> open)
    {
        foreach (var file in open.Values)
            file.Hold.MayHaveData = true; // That worker may have missed the response to a first upload.
        foreach (var (id, tickets) in parts.Journal.Inherited(Table.Tickets, Ticket.ListCodec))
        {
            if (!open.TryGetValue(id, out var file))
            {
                parts.Journal.Remove(Table.Tickets, id);
                continue;
            }
            parts.Leases.HasOpenState = true;
            foreach (var ticket in tickets)
                file.Hold._holder = file.Hold._tickets.Inherit(ticket);
        }
    }

    /// <summary>Assumes that the previous worker held a delegation. The next tick confirms or returns it.</summary>
    public void Reclaim(EosClient writer) => (_delegationHolder, _quota.Granted) = (writer, 0);

    /// <summary>Stores the ticket and delegation from a request that both created and opened the file.</summary>
    public void Accept(EosClient client, FileHeld created)
    {
        _tickets.Set(client, created);
        _delegationHolder = created.IsDelegated ? client : null;
        (_quota.MaxSize, _quota.Granted, _awaitsFirstUpload) = (created.MaxSize, created.Granted, created.IsDelegated);
        DefersSettings = created.TakesSettings ? client : null;
        if (created.Granted is not null)
            _tickets.Save();
    }

    /// <summary>Returns the client's ticket, or null if it has none that allows reading.</summary>
    public Ticket? TicketOf(EosClient client) => AddressFor(client, Rights.Read) is null ? null : _tickets.Find(client);

    /// <summary>Reopens the file with the ticket of an earlier open.</summary>
    public void Resume(EosClient client, Ticket ticket) => IsUnreported |= _tickets.TryAdd(client, ticket);

    /// <summary>Requests a ticket. If none is granted, the file is accessed by its path.</summary>
    public Task OpenAsync(EosClient client, Rights rights) => TryHoldAsync(client, HoldKind.Open, rights);

    /// <summary>Checks the file's name and the client's rights, and requests a ticket, all in one request.</summary>
    /// <param name="delegates">Whether to request the delegation too. Requires the file's mutex.</param>
    /// <returns>False if a separate check is needed, which then reports any error.</returns>
    public async Task<bool> TryOpenByNameAsync(EosClient client, Rights rights, bool delegates)
    {
        // With a ticket, the server would check neither.
        if (
            _tickets.Find(client) is not null
            || Node is not { IsRemoved: false, FullPath: null }
            || NodeTable.PathOf(Node) is not { } path
        )
            return false;

        var asked = mount.Leases.Stamp(client);
        delegates &= _delegationHolder is null;
        if (await TryHoldAsync(client, HoldKind.Open, rights, Address.Of(Node), delegates) is not { } held)
            return false;

        if (path == NodeTable.PathOf(Node))
            mount.Leases.RecordLookup(Node, asked);
        if (delegates && held.IsDelegated)
        {
            _quota.Update(held);
            (_delegationHolder, _isUnconfirmed, _lastCheck) = (client, false, (asked, DirectoryOf(held)));
        }

        return true;
    }

    /// <inheritdoc cref="FileTickets.AddressFor"/>
    public Address? AddressFor(EosClient client, Rights rights) => _tickets.AddressFor(client, rights);

    /// <summary>Refreshes the file's state and detects removal. Fails with ESTALE if its data is deleted.</summary>
    public async Task<Address> LocateAsync(EosClient client, Rights rights)
    {
        var isHeld =
            AddressFor(client, rights) is not null && await TryHoldAsync(client, HoldKind.Open, rights) is not null;
        var path = isHeld ? "" : await mount.Locator.LocateAsync(Node, client);
        return AddressFor(client, rights) ?? new Address(path, null);
    }

    /// <summary>Refreshes a file that is no longer at its name, and marks it if it was removed.</summary>
    public async Task DetectRemovalAsync(EosClient client)
    {
        try
        {
            await LocateAsync(client, _tickets.Find(client)?.Rights ?? default);
        }
        catch (EosException gone) when (gone.Why == Errno.Stale)
        {
            if (IsSupported)
                mount.MarkRemoved(Node);
        }
    }

    /// <summary>Makes other writers wait until the next commit. Requires the file's mutex.</summary>
    public async Task ReserveAsync(EosClient writer)
    {
        if (
            _delegationHolder is null
            && !Node.IsRemoved
            && await TryHoldAsync(writer, HoldKind.Reserve, Rights.Write) is { IsDelegated: true }
        )
            (_delegationHolder, _isReserved) = (writer, true);
    }

    /// <summary>Returns the value for <see cref="OpenHandle.IsFirstUpload"/>, which is true at most once.</summary>
    /// <param name="isWanted">False to give this upload and all later ones a new file id.</param>
    public bool TakeFirstUpload(bool isWanted)
    {
        (var isFirst, _awaitsFirstUpload) = (_awaitsFirstUpload && isWanted, false);
        MayHaveData |= isFirst;
        return isFirst;
    }

    /// <summary>Checks the quota before the file grows to <c>end</c>. Requires the file's mutex.</summary>
    /// <exception cref="EosException">The new size exceeds the quota (EDQUOT).</exception>
    public async Task PrepareWriteAsync(EosClient writer, Func<long> end)
    {
        var asksAgain = Exceeds(_quota.Granted) || Exceeds(_quota.MaxSize);
        if (Exceeds(_quota.Granted))
            await file.CommitAsync();
        // A delegation that a series has left may be lost by now, or carry the quota grant of another user's ticket.
        var isLeftover = file.Changes is null && (file.Series.IsOutdated || _delegationHolder != writer);
        await RequestDelegationAsync(writer, asksAgain || isLeftover);
        if (Exceeds(_quota.MaxSize) && _quota.RemainingLag is { } rest)
        {
            await Ambient.DelayAsync(rest);
            _quota.CommittedAt = null;
            await RequestDelegationAsync(writer, again: true);
        }

        if (Exceeds(_quota.MaxSize))
            throw new EosException(Errno.QuotaExceeded, $"the quota limits the file to {_quota.MaxSize} bytes");

        bool Exceeds(ulong? limit) => !Node.IsRemoved && end() > file.Length && _quota.Exceeds(end(), limit);
    }

    /// <summary>Requests a delegation before a change, unless one is held. Requires the file's mutex.</summary>
    /// <param name="again">True to send the request in any case, to refresh the quota.</param>
    private async Task RequestDelegationAsync(EosClient writer, bool again)
    {
        if (Node.IsRemoved || !IsSupported || (IsDelegated && !again))
            return;
        var asked = mount.Leases.Stamp(writer);
        var held = await TryHoldAsync(writer, HoldKind.Delegate, Rights.Write);
        _quota.Update(held);
        if (held is { IsDelegated: true })
            (_delegationHolder, _isUnconfirmed) = (writer, false);
        if (held is not { IsDelegated: true, IsRemoved: false })
        {
            await CommitAndReturnAsync();
            return;
        }

        _lastCheck = (asked, DirectoryOf(held));
        if (DirectoryOf(held) is { } directory)
            mount.Leases.Acquire(directory, asked);
    }

    /// <summary>Returns the directory whose lease can cover a response, or null if there is none.</summary>
    private Node? DirectoryOf(FileHeld held) =>
        held is { HasMoved: false, Entry.IsSpread: false } && Node.Names is [.., var name] ? name.Parent : null;

    /// <summary>Checks whether a removed file has a name again, as after a restore from the recycle bin.</summary>
    public async Task<bool> IsRestoredAsync(EosClient writer)
    {
        if (
            AddressFor(writer, Rights.Write) is null
            || await TryHoldAsync(writer, HoldKind.Return, Rights.None) is not { IsRemoved: false }
        )
            return false;

        mount.Nodes.MarkRestored(Node);
        ClearDelegation();
        await file.Locks.PublishAsync();
        return true;
    }

    /// <summary>Records a commit, which ends the delegation unless it opens a follow-up.</summary>
    public void OnCommitted(SeriesCommit commit)
    {
        _quota.CommittedAt = BootClock.Instance.Now;
        file.Series.OnCommitted(commit.Next);
        (_isUnconfirmed, _lastCheck) = (commit.Next is null, null);
        if (!commit.HasAskedForNext)
            ClearDelegation();
    }

    /// <summary>Returns the delegation to the server. Requires the file's mutex.</summary>
    public async Task ReturnDelegationAsync()
    {
        if (_delegationHolder is not { } writer)
            return;
        ClearDelegation();
        await TryHoldAsync(writer, HoldKind.Return, Rights.None);
    }

    /// <summary>Reports that the last descriptor was closed. Requires the file's mutex.</summary>
    public async Task CloseAsync()
    {
        _tickets.RemoveFromJournal();
        var client = _delegationHolder ?? _holder;
        ClearDelegation();
        (_holder, _renewAt) = (null, BootClock.Instance.Now + FirstRenewal);
        if (client is not null)
            await TryHoldAsync(client, HoldKind.Close, Rights.None);
    }

    public bool NeedsRenewal =>
        IsSupported && !_isRenewing && (BootClock.Instance.Now >= _renewAt || file.Position.IsUnwatched);

    /// <summary>Whether the delegation is unused or may have been recalled with the directory lease.</summary>
    public bool NeedsCheck =>
        IsSupported
        && !_isChecking
        && !file.AwaitsRestOfAppend
        && _delegationHolder is not null
        && (
            file.Changes is null
            || _lastCheck is not ({ } asked, { } directory)
            || mount.Leases.TtlOf(directory, asked, asked.Caller) is null
        );

    /// <summary>Renews the tickets without taking the file's mutex, because a commit may hold it for long.</summary>
    public async Task RenewAsync(List<(EosClient Client, Rights Rights)> users)
    {
        _isRenewing = true;
        try
        {
            foreach (var (client, rights) in users)
            {
                var asked = mount.Leases.Stamp(client);
                if (await TryHoldAsync(client, HoldKind.Renew, rights) is not { } held)
                    continue;
                _holder = client;
                await file.Position.OnRenewedAsync(asked, DirectoryOf(held));
            }
        }
        finally
        {
            (_isRenewing, IsUnreported, _renewAt) = (false, false, BootClock.Instance.Now + RenewalInterval);
        }

        if (Node.Open is null)
            await CloseAsync();
        if (Node.Open == file)
            _tickets.Save();
    }

    public async Task CheckDelegationAsync()
    {
        _isChecking = true;
        try
        {
            // Each commit of a series confirms the delegation. Other clients wait least if its end needs no tick.
            while (file.Series.TimeLeft is { } rest)
                await Ambient.DelayAsync(rest + TimeSpan.FromMilliseconds(1));
            using var turn = await file.Mutex.AcquireAsync();
            if (file.Series.IsActive)
                return;
            if (file.Changes is null || Node.IsRemoved)
                await ReturnDelegationAsync();
            else if (_delegationHolder is { } writer && !file.AwaitsRestOfAppend)
                await RequestDelegationAsync(writer, again: true);
        }
        finally
        {
            _isChecking = false;
        }
    }

    private void ClearDelegation()
    {
        (_delegationHolder, _isReserved, _isUnconfirmed, _lastCheck, DefersSettings) = (null, false, false, null, null);
        file.Series.Drop();
    }

    /// <summary>Commits, and returns the delegation even on failure so that other clients do not wait.</summary>
    private async Task CommitAndReturnAsync()
    {
        if (_delegationHolder is null)
            return;
        try
        {
            await file.CommitAsync();
        }
        finally
        {
            await ReturnDelegationAsync();
        }
    }

    /// <returns>The server's response, or null if the file is missing or access is denied.</returns>
    /// <exception cref="EosException">The mount is fenced (EIO), or the file is in a mirror (EROFS).</exception>
    private async Task<FileHeld?> TryHoldAsync(
        EosClient client,
        HoldKind kind,
        Rights needs,
        Address? name = null,
        bool delegates = false
    )
    {
        if (!IsSupported)
            return null;
        try
        {
            return await _tickets.HoldAsync(client, kind, needs, name, delegates);
        }
        catch (EosException fenced) when (fenced.Why == Errno.InputOutput && kind == HoldKind.Delegate)
        {
            ClearDelegation();
            throw;
        }
        catch (EosException refusal) when (refusal.Why is not (Errno.NoNetwork or Errno.ReadOnly))
        {
            return null;
        }
    }
}
