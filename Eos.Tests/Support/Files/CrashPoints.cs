namespace Eos.Tests.Support.Files;

/// <summary>Interrupts work in a <see cref="FirstDay"/> world at each of its steps.</summary>
internal static class CrashPoints
{
    /// <summary>Crashes all directories, and optionally the gateway and the machines with the disks.</summary>
    public static void Crash(InlineWorld world, bool killsGateway, bool cutsPower)
    {
        world.Eos.CrashDirectories();
        world.Gateway.IsDead = killsGateway;
        foreach (var node in world.Servers.Nodes.Where(_ => cutsPower))
        {
            node.LosesPower = true;
            node.Kill();
        }
    }

    /// <summary>Repeats a test with its crash before each message that a directory receives, and without one.</summary>
    /// <param name="test">Passes the crash to its last argument, and null after the last step.</param>
    public static void AtEachStep(Func<InlineWorld, SnapshotsInMemory, Action<Action?>, Task> test)
    {
        var step = 0;
        for (var left = -1; left < 0; step++)
        {
            left = step;
            FirstDay.Run((world, snapshots) => test(world, snapshots, crash => Arm(world, crash)));

            void Arm(InlineWorld world, Action? crash)
            {
                world.Eos.BeforeMessage = _ =>
                {
                    if (crash is not null && left-- == 0)
                        crash();
                };
            }
        }
        Assert.True(step > 5, $"only {step} steps");
    }
}
