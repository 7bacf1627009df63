using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Master;
using Eos.Wire;

namespace Eos.Operations;

/// <summary>What commands tell the runner of services. All nodes are told, and only the master has one.</summary>
internal static class RunnerProtocol
{
    /// <summary>The runner's name among the services of the master.</summary>
    public const string Name = "jobs";

    /// <summary>The services that have queues.</summary>
    public const string Repair = "repair",
        Clone = "clone",
        Converter = "converter",
        Fsck = "fsck";

    public const string Lru = "lru";

    /// <summary>Changes the queue of a service. Answered <see cref="JobsChanged"/> when that is stored.</summary>
    public sealed record ChangeJobs(string Service, ImmutableArray<StoredJob> Added, ImmutableArray<StoredJob> Removed)
    {
        /// <summary>The service gives up its running jobs, and forgets which files it leaves alone.</summary>
        public bool Releases { get; init; }
    }

    public sealed record JobsChanged(string Node) : INodeReply;

    /// <summary>False: no master has answered in time. Sending it again is harmless.</summary>
    public static async Task<bool> SendAsync(IOperationContext context, ChangeJobs change, TimeSpan timeout) =>
        !(await context.AskNodesAsync($"{MasterProtocol.Name}/*/{Name}", change, timeout, _ => true)).IsEmpty;

    /// <summary>Queues a job unless its slot has one. False: no master has answered, or there are no queues.</summary>
    public static async Task<bool> QueueAsync(
        IOperationContext context,
        string service,
        StoredJob job,
        TimeSpan timeout
    ) =>
        await context.ReadRowsAsync(ServiceRows.Jobs, ServiceRows.Key(service, job.File, job.Slot), default, 1)
            is { } there
        && (
            there.Rows.Any(row => StoredJob.Codec.Decode(row.Value).Slot == job.Slot)
            || await SendAsync(context, new ChangeJobs(service, [job], []), timeout)
        );
}

/// <summary>The bytes of <see cref="RunnerProtocol"/>.</summary>
internal static class RunnerWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<RunnerProtocol.ChangeJobs>(
                "jobs.change",
                (m, w) =>
                {
                    w.Text(1, m.Service);
                    w.Parts(2, StoredJob.Codec, m.Added);
                    w.Parts(3, StoredJob.Codec, m.Removed);
                    w.Flag(4, m.Releases);
                },
                r => new RunnerProtocol.ChangeJobs(r.Text(1), r.Parts(2, StoredJob.Codec), r.Parts(3, StoredJob.Codec))
                {
                    Releases = r.Flag(4),
                }
            ),
            Manifest.Create<RunnerProtocol.JobsChanged>(
                "jobs.changed",
                (m, w) => w.Text(1, m.Node),
                r => new RunnerProtocol.JobsChanged(r.Text(1))
            ),
        ];
}
