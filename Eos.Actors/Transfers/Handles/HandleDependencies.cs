using System.Collections.Immutable;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>The dependencies of file handles.</summary>
/// <param name="Pause">Waits for the given time.</param>
/// <param name="Timeout">How long a commit is retried after transient failures.</param>
internal sealed record HandleDependencies(
    DataServerParts Server,
    TransferSettings Settings,
    ReopenFile Reopen,
    Func<TimeSpan, Task> Pause,
    TimeSpan Timeout
)
{
    private static readonly TimeSpan OutagePollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a commit is retried while it conflicts with other writers.</summary>
    public TimeSpan ConflictTimeout { get; init; } = TimeSpan.FromMinutes(4);

    public DeletionGate Deletion { get; init; } = new();

    public ServerOutages Outages { get; init; } = new(() => true, Server.Clock);

    /// <summary>Logs the loss of acknowledged writes. A node's log omits the data server's other notices.</summary>
    public Action<string> Warn { get; init; } = Server.Notice;

    public RenewFile Renew { get; init; } = (_, _, _) => Task.CompletedTask;

    /// <summary>Reports a close to a gateway, given the capability of the open.</summary>
    public Func<string, FileId, Task> Closed { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>
    /// Delays a write during an outage. It may be from a client that has given up, and would make the draft look newer
    /// than what that client has written elsewhere since.
    /// </summary>
    /// <exception cref="EosException">EAGAIN if the outage outlasts <see cref="Timeout"/>.</exception>
    public async ValueTask WaitUntilInServiceAsync(CancellationToken cancel)
    {
        for (var waited = TimeSpan.Zero; !Outages.Poll(); waited += OutagePollInterval)
        {
            if (waited >= Timeout)
                throw new EosException(Errno.TryAgain, "the data server is cut off from the cluster");
            await Pause(OutagePollInterval).WaitAsync(cancel);
        }
    }

    /// <summary>Reports a close to a gateway if required. Returns null unless a workflow event failed.</summary>
    public async Task<TransferRefusal?> NotifyClosedAsync(Capability opened, FileId file)
    {
        if (opened.Client is not { ReportsClose: true } client)
            return null;
        try
        {
            await Closed(SignedCapability.Sign(opened, Server.Keys().Current), file);
            return null;
        }
        catch (EosException failure)
        {
            Server.Notice($"can't report the close of {opened.Path}: {failure.Message}");
            return client.Workflow.Length > 0
                ? new TransferRefusal(failure.Why, $"the file was stored, but {failure.Message}")
                : null;
        }
    }
}

/// <summary>Reports to a gateway that a file is still open.</summary>
/// <exception cref="EosException">EPERM if the client may no longer commit.</exception>
internal delegate Task RenewFile(string capability, FileId file, CancellationToken cancel);

/// <summary>Requests a capability for the newest generation of an open file from a gateway.</summary>
/// <exception cref="EosException">ENOENT if the file no longer exists.</exception>
internal delegate Task<string> ReopenFile(DraftReopenRequest ask, CancellationToken cancel);

/// <param name="Capability">The capability of the original open.</param>
/// <param name="Modified">The modification time of the changes to commit, or null to only read.</param>
/// <param name="NewSize">The size to upload if <paramref name="File"/> does not exist, or null for no upload.</param>
internal sealed record DraftReopenRequest(string Capability, FileId File, Instant? Modified, ulong? NewSize)
{
    /// <summary>When the client disconnected, or null if the client requested the commit.</summary>
    public Instant? DisconnectedAt { get; init; }

    /// <inheritdoc cref="Api.HandleProtocol.Reopen.AbsentSince"/>
    public Instant? AbsentSince { get; init; }

    /// <summary>Whether a whole file goes to the open's own filesystems without reserving space.</summary>
    public bool IsInPlace { get; init; }

    /// <inheritdoc cref="Gateway.GatewayProtocol.OpenUpdate.FirstOffset"/>
    public long FirstOffset { get; init; }

    /// <summary>The filesystems that the update or upload should do without.</summary>
    public ImmutableArray<FsId> Avoided { get; init; } = [];

    public static ChainGrant GrantOf(string answer) => new(SignedCapability.Peek(answer)!, answer, 0);
}
