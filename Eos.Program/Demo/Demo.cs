using System.Diagnostics;
using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>`eos demo`: starts three temporary nodes, runs <see cref="DemoStory"/>, and cleans up.</summary>
internal static class Demo
{
    /// <summary>Short intervals. With the default of 5 s, the drain would idle for 30 s after its last file.</summary>
    private static readonly string[] ShortIntervals = ["eos.services.interval=1s", "eos.fst.report-interval=1s"];

    /// <summary>Runs the demo. Always stops the nodes and removes all files at the end.</summary>
    public static async Task<int> RunAsync(Home home, IReadOnlyList<string> args)
    {
        _ = new LocalCommandOptions(home, "demo", args, 0);
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        var folder = Directory.CreateTempSubdirectory("eos-demo.").FullName;
        var instance = ThisProgram.InstanceIn(Path.Combine(folder, "data"), anyPorts: true);
        instance.ExtraSettings = ShortIntervals;

        // The nodes inherit this. They run too briefly to gain from compiling hot methods a second time.
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCounting", "0");
        try
        {
            await ShowAsync(home, instance, folder, stop.Token);
            return 0;
        }
        catch (Exception e) when (e is OperationCanceledException or EosException && stop.IsCancellationRequested)
        {
            return 130;
        }
        catch (Exception e) when (e is EosException or IOException or HttpRequestException)
        {
            foreach (var node in instance.Nodes.Where(node => File.Exists(node.Log)))
                Console.Error.WriteLine(
                    string.Join('\n', File.ReadLines(node.Log).TakeLast(5).Prepend($"==> {node.Log}"))
                );
            Console.Error.WriteLine($"demo: FAILED: {ErrorText.Of(e)}");
            return 1;
        }
        finally
        {
            // The data is discarded, so an orderly shutdown would only cost time.
            foreach (var node in instance.Nodes)
                node.KillNow();
            await instance.DownAsync();
            Directory.Delete(folder, recursive: true);
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    private static async Task ShowAsync(Home home, LocalInstance instance, string folder, CancellationToken cancel)
    {
        var watch = Stopwatch.StartNew();
        var output = new DemoOutput(Console.Out, folder);
        output.Step("Start three nodes in a temporary folder, each with one disk");
        Directory.CreateDirectory(instance.Data);
        await instance.UpAsync(DemoStory.NodeCount, null).WaitAsync(cancel);
        output.Print(
            $"{string.Join(", ", instance.Nodes.Select(node => node.Name))} are up after {watch.Elapsed.TotalSeconds:0} s"
        );

        await using var client = new DemoClient(instance);
        var stored = await new DemoStory(instance, client, output, folder, cancel).RunAsync(home.Checkout);
        output.Conclude(
            $"{stored} files survived a killed node and a lost disk unchanged; {watch.Elapsed.TotalSeconds:0} s"
        );
    }
}
