namespace Eos.Tests.Support.Chaos;

/// <summary>`./eos chaos --mount`: two mounts write and read each other's files while nodes are killed.</summary>
internal static class MountChaos
{
    private const string Round = """
        victim=$(eos status | sed -n "s/^node$NODE pid=\([0-9]*\).*/\1/p")
        python3 $REPOSITORY/Eos.Tests/Support/mount-calls.py close_to_open $SEED stop > $ROOT/checked & checker=$!
        sleep $((2 + SEED % 5)); kill -9 $victim; sleep $((1 + SEED % 11)); eos up; sleep 3
        touch stop; wait $checker; rm -r $A
        """;

    public static async Task<int> RunAsync(TimeSpan time, int seed)
    {
        if (new FuseFactAttribute("python3").Skip is { } lack)
        {
            Console.Error.WriteLine(lack);
            return 1;
        }

        Console.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var eos = new MountedInstance();
        await eos.InitializeAsync();
        try
        {
            var began = TimeProvider.System.GetTimestamp();
            do
            {
                var node = random.Next(1, 4);
                var said = await eos.AskAsync(
                    $"NODE={node} SEED={random.Next()}\n{{ {Round}\n}} >&2; cat $ROOT/checked"
                );
                Console.Write($"node{node} killed: {said}");
            } while (TimeProvider.System.GetElapsedTime(began) < time);
            Console.WriteLine("every open saw what was closed before it, and no call failed");
            return 0;
        }
        catch (Xunit.Sdk.XunitException failure)
        {
            Console.Error.WriteLine(failure.Message);
            return 1;
        }
        finally
        {
            await eos.DisposeAsync();
        }
    }
}
