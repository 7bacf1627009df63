using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>Records that the kernel may reach a node through a name that no longer leads to it.</summary>
internal sealed class StaleName(Instant learnedAt, Instant until)
{
    public Instant LearnedAt => learnedAt;

    /// <summary>The time after which no request can have come through the name.</summary>
    public Instant Until { get; set; } = until;

    /// <summary>Completes when the kernel's entry has been invalidated.</summary>
    public TaskCompletionSource Invalidated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool WasReported { get; set; }
}

/// <summary>A system call that has received ESTALE, and for which the kernel resolves the path again.</summary>
/// <param name="Opens">The rights that the call needs if it opens a file.</param>
internal sealed record PathRetry(Instant Since, Rights Opens)
{
    /// <summary>Whether a lookup has failed, so that later lookups belong to other calls.</summary>
    public bool HasEnded { get; set; }

    /// <summary>The file that the retry has found, with a ticket that keeps it readable until the open.</summary>
    public (Node File, Ticket Ticket)? Held { get; set; }
}

/// <summary>
/// Keeps the kernel's cached names from leading to the wrong file. A kernel inode is one file for life. When the mount
/// learns that a name has changed, it invalidates the kernel's entry. A request that may already have come through that
/// entry fails with ESTALE, after which the kernel resolves the path again, but only once per system call.
/// </summary>
/// <param name="isBusy">Checks whether a request for the given directory is in progress.</param>
internal sealed class KernelNames(
    FuseChannel channel,
    RestartJournal journal,
    TimeSpan cache,
    IClock clock,
    Action<Exception, string> logError,
    Predicate<Node> isBusy
)
{
    /// <summary>The max time from the kernel's use of an entry to the resulting request.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>A name that the server has confirmed within this time needs no second check.</summary>
    private static readonly TimeSpan JustConfirmed = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan MaxRetryTime = TimeSpan.FromMinutes(1),
        MaxInvalidationWait = TimeSpan.FromMilliseconds(500);

    private static readonly Shape<Rights> RetryCodec = new(
        "mount-retry",
        (v, w) => w.UInt(1, (ulong)v),
        r => (Rights)r.UInt(1)
    );

    /// <summary>Pending retries by thread. Journaled for the next worker, because the kernel retries once.</summary>
    private readonly Dictionary<uint, PathRetry> _retries = journal
        .Inherited(Table.Retries, RetryCodec)
        .ToDictionary(row => (uint)row.Key, row => new PathRetry(clock.Now, row.Value));

    private readonly List<(Node Node, StaleName Stale, (Node Parent, string Name) Name)> _toInvalidate = [];
    private bool _isInvalidating;

    /// <summary>The latest <see cref="StaleName.Until"/>, after which no node needs to be checked.</summary>
    private Instant _staleUntil;

    /// <summary>Handles the loss of a node's newest name. Call it before the node is returned to the kernel.</summary>
    /// <param name="isGone">False if the name remains, but requests will be checked against another hard link.</param>
    public void OnNameChanged(Node node, (Node Parent, string Name) name, bool isGone)
    {
        if (!MayCacheName(node))
            return;

        var stale = node.StaleName = new StaleName(clock.Now, node.LookedUpAt + cache + Margin);
        _staleUntil = clock.Now + cache + Margin;
        if (isGone)
            _toInvalidate.Add((node, stale, name));
        else
            stale.Invalidated.SetResult();
        StartInvalidations();
    }

    /// <summary>
    /// Invalidates the entries of idle directories. The kernel locks the directory for it, and a thread that waits for
    /// the lock keeps a killed worker from exiting.
    /// </summary>
    public void StartInvalidations()
    {
        if (!_isInvalidating && _toInvalidate.Count > 0)
            _ = BackgroundLoop.RunAsync("the invalidation of names", InvalidateAsync, logError, CancellationToken.None);
    }

    /// <summary>Waits briefly until the kernel has dropped the node's old name.</summary>
    public static Task AwaitInvalidationAsync(Node node) =>
        node.StaleName?.Invalidated.Task is { IsCompleted: false } pending
            ? Task.WhenAny(pending, Task.Delay(MaxInvalidationWait))
            : Task.CompletedTask;

    /// <summary>Checks whether a change of attributes may have reached the node through an unconfirmed name.</summary>
    public bool NeedsConfirmation(Node node, FuseRequest request)
    {
        var isConfirmed = !MayCacheName(node) || clock.Now - node.LastLookup?.Stamp.SentAt < JustConfirmed;
        if (isConfirmed && !(clock.Now < node.StaleName?.Until))
            return false;

        // A call on a descriptor must follow the file, and the kernel would not retry it.
        return node is { Open: null, OpenedBy: null }
            || (SystemCalls.TakesPath(request.Pid) ?? request.Pid != node.OpenedBy);
    }

    /// <summary>Fails with ESTALE if the request may have used an old name of the node or an ancestor.</summary>
    public void ThrowIfStale(Node node, FuseRequest request)
    {
        var now = clock.Now;
        if (now >= _staleUntil)
            return;

        var retry = _retries.GetValueOrDefault(request.Pid);

        // A link follows the failed lookup of its new name.
        var mayContinue = retry is { HasEnded: false } || request.Opcode == Opcode.Link;
        foreach (var at in NodeTable.WithAncestors([node]))
        {
            if (at.StaleName is not { } stale || now >= stale.Until)
                continue;

            // Threads outside the mount's PID namespace all have the id 0, so their retries cannot be recognized.
            var isRetry =
                request.Pid == 0
                    ? stale.WasReported
                    : retry is not null
                        && (retry.Since >= stale.LearnedAt || (mayContinue && at.LookedUpAt >= retry.Since));
            stale.WasReported = true;
            if (!isRetry)
                throw NodeTable.StaleError();
        }
    }

    /// <summary>Returns the retry to which a request belongs, or null if it is a first attempt.</summary>
    public PathRetry? RetryOf(FuseRequest request) =>
        _retries.GetValueOrDefault(request.Pid) is { HasEnded: false } retry ? retry : null;

    public void OnResponse(FuseRequest request, Errno error)
    {
        // These requests can occur while the kernel resolves a path.
        if (request.Opcode is Opcode.GetAttributes or Opcode.Access or Opcode.ReadLink or Opcode.GetExtended)
            return;

        // The kernel sends these in the background, so they may be left over from the thread's earlier calls.
        if (request.Opcode is Opcode.Read or Opcode.Write or Opcode.Release or Opcode.ReleaseDirectory)
            return;

        if (error == Errno.Stale && request.HasCaller)
        {
            _retries[request.Pid] = new PathRetry(clock.Now, request.Opens);
            journal.Put(Table.Retries, request.Pid, RetryCodec, request.Opens);
        }
        else if (request.Opcode != Opcode.Lookup)
        {
            RemoveRetry(request.Pid);
        }
        else if (error != Errno.None && RetryOf(request) is { } retry)
        {
            retry.HasEnded = true;
            journal.Remove(Table.Retries, request.Pid);
        }
    }

    public void RemoveExpired()
    {
        foreach (var (thread, retry) in _retries)
            if (clock.Now - retry.Since > MaxRetryTime)
                RemoveRetry(thread);
    }

    private void RemoveRetry(uint thread)
    {
        if (_retries.Remove(thread))
            journal.Remove(Table.Retries, thread);
    }

    private bool MayCacheName(Node node) => node.Names.Count > 0 && clock.Now - node.LookedUpAt < cache + Margin;

    private async Task InvalidateAsync()
    {
        _isInvalidating = true;
        while (_toInvalidate.FindAll(one => !isBusy(one.Name.Parent)) is [_, ..] batch)
        {
            _toInvalidate.RemoveAll(one => !isBusy(one.Name.Parent));
            await channel.InvalidateEntriesAsync(
                batch.ConvertAll(one => (one.Name.Parent.Id, one.Name.Name)),
                evicts: false
            );
            foreach (var (node, stale, _) in batch)
            {
                if (node is { IsDirectory: true } or { Stored.OtherLinks: 0 } && clock.Now + Margin < stale.Until)
                    stale.Until = clock.Now + Margin;
                stale.Invalidated.SetResult();
            }
        }

        _isInvalidating = false;
    }
}
