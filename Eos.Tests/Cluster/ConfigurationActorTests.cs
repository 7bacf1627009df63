using Akka.Actor;
using Akka.Configuration;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Instance.InstanceProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests the configuration of an instance that uses SQLite instead of a Raft group.</summary>
public sealed class ConfigurationActorTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly TemporaryFolder _folder = new();
    private readonly OpSource _ops = OpSource.Fresh();

    public ConfigurationActorTests() => SQLitePCL.Batteries_V2.Init();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Configuration_changes_survive_a_restart()
    {
        const int changes = 130; // A snapshot is followed by more changes.
        await RunWithTwoNodesAsync(
            async (instance, _) =>
            {
                await instance.Ask<Changed>(Set("gone", "x"), Timeout);
                for (var i = 1; i < changes; i++)
                    await instance.Ask<Changed>(Set("key", $"{i}"), Timeout);
                await instance.Ask<Changed>(new Change(_ops.Next(), _ => Revision.Remove("test", "gone")), Timeout);
            }
        );
        await RunWithTwoNodesAsync(
            async (instance, _) =>
            {
                var state = (await instance.Ask<Changed>(new Change(_ops.Next(), now => Revision.None), Timeout)).State;
                Assert.Equal(
                    (null, $"{changes - 1}", (ulong)changes + 1),
                    (state["test", "gone"], state["test", "key"], state.Changes)
                );
                Assert.Equal(state.Changes + 1, state.Version); // The first version has the format.
                Assert.Equal(
                    (ulong)changes + 3,
                    (await instance.Ask<Changed>(Set("key", "last"), Timeout)).State.Version
                );
            }
        );
    }

    [Fact]
    public async Task A_change_computed_from_a_stale_state_is_retried() =>
        await RunWithTwoNodesAsync(
            async (instance, other) =>
            {
                await Task.WhenAll(
                    new[] { instance, other }.SelectMany(actor =>
                        Enumerable
                            .Range(0, 20)
                            .Select(_ =>
                                actor.Ask<Changed>(
                                    new Change(_ops.Next(), now =>
                                        Revision.Set("test", "count", $"{int.Parse(now["test", "count"] ?? "0") + 1}")
                                    ),
                                    Timeout
                                )
                            )
                    )
                );
                Assert.Equal(
                    "40",
                    (await instance.Ask<Changed>(new Change(_ops.Next(), now => Revision.None), Timeout)).State[
                        "test",
                        "count"
                    ]
                );
            }
        );

    private Change Set(string key, string value) => new(_ops.Next(), _ => Revision.Set("test", key, value));

    private async Task RunWithTwoNodesAsync(Func<IActorRef, IActorRef, Task> does)
    {
        var system = ActorSystem.Create(
            "kept",
            ConfigurationFactory
                .ParseString(SqlitePlugins.Hocon(_folder.Of("journal.db")) + "\nakka.loglevel = WARNING")
                .WithFallback(EosSerializer.Bindings)
        );
        try
        {
            var keeper = system.ActorOf(ConfigurationActor.Props());
            await does(Node(), Node());

            IActorRef Node() =>
                system.ActorOf(
                    InstanceActor.Props(
                        new KeptBook(keeper),
                        new InstanceSettings(TimeSpan.FromHours(1), Timeout, 1000),
                        SystemClock.Instance,
                        ActorRefs.Nobody
                    )
                );
        }
        finally
        {
            await system.Terminate();
        }
    }
}
