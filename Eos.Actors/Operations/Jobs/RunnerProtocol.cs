using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Master;
using Eos.Wire;

namespace Eos.Operations;

/// <summary>Messages from commands to the service runner. All nodes get them; only the master has a runner.</summary>
internal static class RunnerProtocol
{
    /// <summary>The runner's name among the master's services.</summary>
    public const string Name = "jobs";

    /// <summary>The names of the services that have job queues.</summary>
    public const string Repair = "repair",
        Clone = "clone",
        Converter = "converter",
        Fsck = "fsck";

    public const string Lru = "lru";

    /// <summary>Changes a service's queue. Once stored, the reply is <see cref="JobsChanged"/>.</summary>
    public sealed record ChangeJobs(string Service, ImmutableArray<StoredJob> Added, ImmutableArray<StoredJob> Removed)
    {
        /// <summary>Whether the service also cancels its running jobs and clears its list of files to skip.</summary>
        public bool Releases { get; init; }
    }

    public sealed record JobsChanged(string Node) : INodeReply;

    /// <summary>Sends a queue change. Returns false if no master replied in time; retrying is safe.</summary>
    public static async Task<bool> SendAsync(IOperationContext context, ChangeJobs change, TimeSpan timeout) =>
        !(await context.AskNodesAsync($"{MasterProtocol.Name}/*/{Name}", change, timeout, _ => true)).IsEmpty;

    /// <summary>Queues a job if its slot is free. Returns false if no master replies or no queues exist.</summary>
    public static async Task<bool> QueueAsync(
        IOperationContext context,
        string service,
        StoredJob job,
        TimeSpan timeout
    )
    {
        var key = ServiceRows.Key(service, job.File, job.Slot);
        if (await context.ReadRowsAsync(ServiceRows.Jobs, key, default, 1) is not { } queued)
            return false;
        if (queued.Rows.Any(row => StoredJob.Codec.Decode(row.Value).Slot == job.Slot))
            return true;
        return await SendAsync(context, new ChangeJobs(service, [job], []), timeout);
    }
}

/// <summary>Serialization of the <see cref="RunnerProtocol"/> messages.</summary>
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
