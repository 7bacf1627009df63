using System.Diagnostics;
using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>
/// Compares one Eos node with the XRootD server, if installed, using the XRootD clients and the same files and disk.
/// The servers alternate; the median of five rounds is shown. Eos acknowledges only durable writes.
/// </summary>
public sealed class RootBench : IBenchmark
{
    private const int Rounds = 5;

    /// <summary>The number of untimed rounds with small files, which let the JIT compiler do its work.</summary>
    private const int WarmUpRounds = 12;

    private const int SmallFiles = 2000;
    private const int SmallSize = 4096;
    private const int Commands = 1000;
    private const string Python = "/usr/bin/python3";
    private const string EosPath = "/eos/dev";
    internal const string XRootDPath = "/f";

    public string Name => "root";

    public string Purpose => "xrdcp and xrdfs on one node, compared with the XRootD server: [MiB, default 1024]";

    public async Task Run(string[] args)
    {
        if (!ServerProcess.Exists("xrdcp"))
            throw new InvalidOperationException(
                "this benchmark requires xrdcp and xrdfs (Debian package xrootd-client)"
            );
        var mebibytes = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1024;
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await ServerProcess.RunAsync("chmod", "755", folder);
            await WriteFilesAsync(folder, mebibytes);
            var ports = ServerProcess.FreePorts(2);
            await using var nodes = await HostNodes.StartAsync(folder, 1, "qdb,mgm,fst", _ =>
                [
                    "eos.resp.port=0",
                    "eos.http.mgm-port=0",
                    "eos.http.fst-port=0",
                    $"eos.root.port={ports[0]}",
                    "eos.root.fst-port=0",
                    "eos.gateway.replicas=1",
                ]
            );
            await OpenToEverybodyAsync(nodes);
            await using var rival = await StartXRootDAsync(folder, ports[1]);
            List<Target> targets = [new(ports[0], EosPath)];
            if (rival is not null)
                targets.Add(new Target(ports[1], XRootDPath));
            foreach (var target in targets)
                await ServerProcess.UntilAsync(() => IsUpAsync(target), $"the server at port {target.Port}");
            await CompareAsync(folder, targets);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Serves clients without credentials, as the XRootD server of the comparison does.</summary>
    private static async Task OpenToEverybodyAsync(HostNodes nodes)
    {
        await using var client = nodes.Connect();
        await client.ChangeModeAsync("/eos/dev", Kernel.Modes.Parse("777"));
        await client.AdministerAsync("vid", "anonymous", ["on"]);
    }

    private static async Task CompareAsync(string folder, List<Target> targets)
    {
        Console.WriteLine($"{"", -34} {"eos", 9} {(targets.Count > 1 ? "xrootd" : ""), 9}");
        var hasLibrary =
            File.Exists(Python) && (await ServerProcess.RunAsync(Python, "-c", "import XRootD; print(1)")).Length > 0;
        if (!hasLibrary)
            Console.Error.WriteLine("skipping vector reads: the Debian package python3-xrootd is not installed");
        var lines = LargeFileCases.Where(line => hasLibrary || !line.Command.Contains(Python));
        foreach (var (name, command) in lines.Concat(SmallFileCases))
        {
            if (SmallFileCases.Contains((name, command)))
                for (var round = Rounds; round < Rounds + WarmUpRounds; round++)
                    await TimeAsync(folder, command, targets[0], round);
            var times = targets.Select(_ => new List<double>()).ToList();
            for (var round = 0; round < Rounds; round++)
            for (var i = 0; i < targets.Count; i++)
                times[i].Add(await TimeAsync(folder, command, targets[i], round));
            var medians = times.Select(of => of.Order().ElementAt(Rounds / 2)).ToList();
            var row = string.Concat(medians.Select(s => string.Create(CultureInfo.InvariantCulture, $" {s, 7:f3} s")));
            var ratio = medians.Count > 1 ? medians[1] / medians[0] : 0;
            Console.WriteLine($"{name, -34}{row}" + (ratio > 0 ? FormattableString.Invariant($"  {ratio:f2}") : ""));
        }
    }

    /// <summary>
    /// The shell commands to time. <c>$URL</c> is the URL of the directory <c>$DIR</c> on <c>$SERVER</c>.
    /// </summary>
    private static readonly (string Name, string Command)[] LargeFileCases =
    [
        ("upload", "xrdcp -f -s large $URL/large"),
        ("upload, -C adler32", "xrdcp -f -s -C adler32 large $URL/large"),
        ("upload, -S 4", "xrdcp -f -s -S 4 large $URL/large"),
        ("download", "xrdcp -f -s $URL/large /dev/null"),
        ("download, -C adler32", "xrdcp -f -s -C adler32 $URL/large copy"),
        ("download, -S 4", "xrdcp -f -s -S 4 $URL/large /dev/null"),
        ("100 vector reads of 1000 ranges", $"{Python} vectors.py $URL/large"),
    ];

    /// <inheritdoc cref="LargeFileCases"/>
    private static readonly (string Name, string Command)[] SmallFileCases =
    [
        (
            $"upload of {SmallFiles} small files",
            "xrdfs $SERVER mkdir $DIR/$ROUND && xrdcp -s -r --parallel 4 small $URL/$ROUND/"
        ),
        ($"download of {SmallFiles} small files", "xrdcp -s -r --parallel 4 $URL/0/small $(mktemp -d -p .)"),
        ($"{Commands} xrdfs commands", "sed \"s|%|$DIR/$ROUND|\" commands | xrdfs $SERVER > /dev/null"),
    ];

    /// <summary>A script that reads random 1 KiB ranges of a file with the library that ROOT uses.</summary>
    private const string VectorReadScript = """
        import random, sys
        from XRootD import client
        random.seed(1)
        with client.File() as file:
            assert file.open(sys.argv[1])[0].ok
            size = file.stat()[1].size
            for _ in range(100):
                status, read = file.vector_read([(at, 1024) for at in sorted(random.sample(range(size - 1024), 1000))])
                assert status.ok and read.size == 1024000
        """;

    private static string CommandOf(int number) =>
        (number % 100, number % 10) switch
        {
            (0, _) => "ls %/small",
            (_, 1) => $"mkdir %/d{number}",
            _ => $"stat %/small/f{number}",
        };

    private static async Task<double> TimeAsync(string folder, string args, Target target, int round)
    {
        var start = new ProcessStartInfo("sh", ["-c", args]) { WorkingDirectory = folder };
        start.Environment["SERVER"] = $"127.0.0.1:{target.Port}";
        start.Environment["DIR"] = target.Path;
        start.Environment["URL"] = $"root://127.0.0.1:{target.Port}/{target.Path}";
        start.Environment["ROUND"] = $"{round}";
        await ServerProcess.RunAsync("sync", "-f", folder); // Keep the other server's dirty pages out of this run.
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(start)!;
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? clock.Elapsed.TotalSeconds
            : throw new InvalidOperationException($"command failed with exit code {process.ExitCode}: {args}");
    }

    private static async Task<bool> IsUpAsync(Target target) =>
        (await ServerProcess.RunAsync("xrdfs", $"127.0.0.1:{target.Port}", "stat", target.Path)).Contains("IsDir");

    private static async Task WriteFilesAsync(string folder, int mebibytes)
    {
        var bytes = new byte[1 << 20];
        await using (var large = File.Create(Path.Combine(folder, "large")))
            for (var i = 0; i < mebibytes; i++)
            {
                new Random(i).NextBytes(bytes);
                await large.WriteAsync(bytes);
            }
        var small = Directory.CreateDirectory(Path.Combine(folder, "small")).FullName;
        for (var i = 0; i < SmallFiles; i++)
            await File.WriteAllBytesAsync(Path.Combine(small, $"f{i}"), bytes[..SmallSize]);
        await File.WriteAllTextAsync(Path.Combine(folder, "vectors.py"), VectorReadScript);
        var commands = Enumerable.Range(0, Commands).Select(CommandOf);
        await File.WriteAllLinesAsync(Path.Combine(folder, "commands"), commands.Append("exit"));
    }

    /// <summary>Starts the XRootD server, which cannot run as root. Returns null if it is not installed.</summary>
    internal static async Task<ServerProcess?> StartXRootDAsync(string folder, int port)
    {
        if (!ServerProcess.Exists("xrootd"))
            return null;
        var own = Directory.CreateDirectory(Path.Combine(folder, "xrootd")).FullName;
        Directory.CreateDirectory(Path.Combine(own, "data" + XRootDPath));
        await File.WriteAllTextAsync(
            Path.Combine(own, "xrootd.cf"),
            $"""
            xrd.port {port}
            all.export {XRootDPath}
            oss.localroot {own}/data
            all.adminpath {own}/admin
            all.pidpath {own}/admin
            xrootd.chksum max 2 adler32

            """
        );
        await ServerProcess.RunAsync("chmod", "-R", "777", own);
        string[] start = ["xrootd", "-I", "v4", "-c", Path.Combine(own, "xrootd.cf")];
        return Environment.UserName == "root"
            ? ServerProcess.Start("setpriv", own, "log", ["--reuid=nobody", "--clear-groups", .. start])
            : ServerProcess.Start(start[0], own, "log", start[1..]);
    }

    private sealed record Target(int Port, string Path);
}
