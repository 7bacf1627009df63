using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Master;

namespace Eos.Operations;

/// <summary>Messages from commands to the service runner. All nodes get them; only the master has a runner.</summary>
internal static partial class RunnerProtocol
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
    [Message("jobs.change")]
    public sealed partial record ChangeJobs(
        [Field(1)] string Service,
        [Field(2)] ImmutableArray<StoredJob> Added,
        [Field(3)] ImmutableArray<StoredJob> Removed
    )
    {
        /// <summary>Whether the service also cancels its running jobs and clears its list of files to skip.</summary>
        [Field(4)]
        public bool Releases { get; init; }
    }

    [Message("jobs.changed")]
    public sealed partial record JobsChanged(string Node) : INodeReply;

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
