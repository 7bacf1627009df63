using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>The job runner's interface to a running service. All callbacks run in the runner's actor context.</summary>
internal interface IJobHost
{
    ServiceContext CurrentContext { get; }

    Instant Now { get; }

    /// <summary>The files that have a running job of any service.</summary>
    HashSet<FileId> Claims { get; }

    SharedWalk Walk { get; }

    /// <summary>Runs an operation on this node's gateway. Calls back once, even if it is abandoned.</summary>
    /// <param name="service">The service, whose declaration applies while automatic deletion is paused.</param>
    /// <param name="command">The operation's name in the statistics, or empty to leave it uncounted.</param>
    OpId Run(IService service, string command, Func<JobStart, Operation> create, Action<IFinal> answered);

    void Abandon(OpId op);

    void After(TimeSpan pause, Action act);

    /// <summary>Queues the write of a row, or its deletion for a null value. Rows are stored in call order.</summary>
    void Store(string index, byte[] key, byte[]? value);

    void StoreStatus(ServiceStatus status);

    /// <summary>Stores a job's findings for a file, replacing those known when the job was planned.</summary>
    void Record(SourceItem item, ImmutableArray<Finding> findings);

    void Revise(Func<InstanceState, Revision> revise);
}
