using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>What open files need of their node.</summary>
/// <param name="Pause">Waits so long.</param>
/// <param name="Timeout">How long a commit is tried again after failures that may pass.</param>
internal sealed record HandleParts(
    DataServerParts Server,
    TransferSettings Settings,
    ReopenFile Reopen,
    Func<TimeSpan, Task> Pause,
    TimeSpan Timeout
)
{
    public RenewFile Renew { get; init; } = (_, _, _) => Task.CompletedTask;

    /// <summary>Tells a gateway of a close, by the capability of the open.</summary>
    public Func<string, FileId, Task> Closed { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Tells a gateway of a close, if it wants to hear. Null: no event of a workflow has failed.</summary>
    public async Task<TransferRefusal?> TellClosedAsync(Capability opened, FileId file)
    {
        if (opened.Client is not { TellsClose: true } client)
            return null;
        try
        {
            await Closed(SignedCapability.Sign(opened, Server.Keys().Current), file);
            return null;
        }
        catch (EosException failure)
        {
            Server.Notice($"the close of {opened.Path}: {failure.Message}");
            return client.Workflow.Length > 0
                ? new TransferRefusal(failure.Why, $"stored, but {failure.Message}")
                : null;
        }
    }
}

/// <summary>Tells a gateway that a file is still open.</summary>
/// <exception cref="EosException">EPERM: its holder may commit no more.</exception>
internal delegate Task RenewFile(string capability, FileId file, CancellationToken cancel);

/// <summary>Asks a gateway for a capability for the newest generation of an open file.</summary>
/// <exception cref="EosException">ENOENT: the file is gone.</exception>
internal delegate Task<string> ReopenFile(Reopening ask, CancellationToken cancel);

/// <param name="Capability">By which the file was opened.</param>
/// <param name="Modified">Of the changes that are to be committed; null: the file is only to be read.</param>
/// <param name="NewSize">Of the file that is stored whole if <paramref name="File"/> is not there; null: none.</param>
internal sealed record Reopening(string Capability, FileId File, Instant? Modified, ulong? NewSize)
{
    /// <summary>The client is gone since then; null: it asks for the commit itself.</summary>
    public Instant? GoneSince { get; init; }

    /// <summary>A whole file goes to the filesystems of the open, which reserve no room for it.</summary>
    public bool IsInPlace { get; init; }

    public static ChainGrant GrantOf(string answer) => new(SignedCapability.Peek(answer)!, answer, 0);
}
