using System.ComponentModel;
using Akka.Configuration;
using Akka.Dispatch;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>An Akka.NET dispatcher <c>executor</c> that runs actors on <see cref="WorkQueue.Shared"/>.</summary>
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
