using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>What the run of a service needs of the runner. All callbacks come in the runner's own turns.</summary>
internal interface IJobHost
{
    ServiceFacts Facts { get; }

    Instant Now { get; }

    /// <summary>Files that have a job of any service.</summary>
    HashSet<FileId> Claims { get; }

    /// <summary>Has this node's gateway run an operation. It is answered once, also if it is abandoned.</summary>
    /// <param name="command">Its name in the statistics; empty: it is not counted.</param>
    OpId Run(string command, Func<JobStart, Operation> create, Action<IFinal> answered);

    void Abandon(OpId op);

    void After(TimeSpan pause, Action act);

    /// <summary>Sets a row soon, or deletes it (null). Rows are stored in the order of the calls.</summary>
    void Store(string index, byte[] key, byte[]? value);

    void StoreStatus(ServiceStatus status);

    /// <summary>Stores what a job has found of a file, in place of what was known when it was planned.</summary>
    void Record(SourceItem item, ImmutableArray<Finding> findings);

    void Revise(Func<InstanceState, Revision> revise);
}
