using Akka.Actor;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Traffic;

namespace Eos.Services;

internal static class Auditing
{
    /// <summary>A dispatcher with a dedicated thread, because the actor blocks on file writes.</summary>
    private const string PinnedDispatcher = "akka.io.pinned-dispatcher";

    /// <summary>Starts the node's <see cref="AuditLog"/>.</summary>
    /// <returns>The actor, or null if auditing is off.</returns>
    public static IActorRef? Start(ActorSystem system, IClock clock)
    {
        var settings = AuditSettings.From(new Kernel.Settings(system.Settings.Config, "eos.audit"));
        var files = TrafficSettings.From(new Kernel.Settings(system.Settings.Config, "eos.io"));
        if (!settings.IsOn)
            return null;
        return files.Folder.Length > 0
            ? system.StartActor(
                Props.Create(() => new AuditLog(settings, files, clock)).WithDispatcher(PinnedDispatcher),
                AuditLog.Name
            )
            : throw new Akka.Configuration.ConfigurationException("eos.audit.mode requires eos.io.folder to be set");
    }
}
