using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Roster;
using Eos.Scheduling;
using Eos.Transfers;

namespace Eos.Operations;

/// <summary>Decides which filesystems a gateway sends inline requests to. Thread-safe.</summary>
internal sealed class InlineFilesystems(IClock clock)
{
    /// <summary>Filesystems that timed out are skipped for a while, since each fallback resends the data.</summary>
    private readonly SuspectFilesystems _slow = new(TimeSpan.FromSeconds(5), clock);

    /// <summary>Returns the time after which requests give way to a redirect, which detects a lost node.</summary>
    public static TimeSpan TimeoutOf(IEnumerable<InlineProtocol.IRequest> requests) =>
        TimeSpan.FromSeconds(requests.Any(request => request is Transfers.BulkReplica) ? 3 : 1);

    /// <summary>
    /// Checks that the filesystems are on cluster members at this site. Data must not delay the heartbeats on a slower
    /// link, or pass through the hub of a disk-only node.
    /// </summary>
    public bool CanUse(ImmutableArray<FsId> filesystems, OperationFacts facts)
    {
        if (facts.ForwardedFrom is not null)
            return false;

        var hasSites = facts.Roster() is { } roster && Sites.Of(roster).Names.Length > 1;
        return filesystems.All(fs =>
            facts.View().Filesystems.GetValueOrDefault(fs) is { Liveness: null } known
            && (!hasSites || Geotags.Common(facts.Settings.Geotag, known.Report.Identity.Geotag) > 0)
            && !_slow.Contains(fs)
        );
    }

    /// <returns>The successful responses.</returns>
    public async Task<List<InlineProtocol.Response>> AskAsync(
        IOperationContext context,
        IReadOnlyList<InlineProtocol.IRequest> requests
    )
    {
        var responses = await context.AskFilesystemsAsync(requests);
        foreach (var request in requests.Where(request => !responses.Exists(response => response.Fs == request.Fs)))
            _slow.Add(request.Fs);
        return responses.FindAll(response => response.IsSuccess);
    }
}
