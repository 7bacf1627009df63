using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Event;
using Eos.Logs;

namespace Eos.Tests.Unit.Logs;

public sealed class RoutineLinesTests
{
    [Theory]
    [InlineData(typeof(ShardRegion), "dir: Idle entities will be passivated after [00:02:00]", true)]
    [InlineData(typeof(ClusterSingletonManager), "Singleton manager started singleton actor", true)]
    [InlineData(typeof(object), "Cluster Node [a] - Started up successfully", true)]
    [InlineData(typeof(object), "Message [Done] to [a] was not delivered. [1] dead letters encountered.", true)]
    [InlineData(typeof(object), "Cluster Node [a] - Leader is removing unreachable node [b]", false)]
    [InlineData(typeof(LogActor), "logbook: Cluster Node [a] - Started up successfully", false)]
    public void Only_the_routine_of_Akka_is_lowered_and_never_a_warning(Type source, string text, bool isLowered)
    {
        var line = RoutineLines.Lower(new Info("source", source, text));

        Assert.Equal(isLowered ? LogLevel.DebugLevel : LogLevel.InfoLevel, line.LogLevel());
        Assert.Equal(text, line.Message.ToString());
        Assert.IsType<Warning>(RoutineLines.Lower(new Warning("source", source, text)));
    }
}
