using System.ComponentModel;
using Akka.Configuration;
using Akka.Dispatch;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Runs the actors of a dispatcher by <see cref="WorkQueue.Shared"/>: a value for its `executor`.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkQueueExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => WorkQueue.Shared.Add(run);

        public override void Shutdown() { }
    }
}
