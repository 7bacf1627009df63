using System.Diagnostics;
using System.Globalization;
using System.Net;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Times everyday programs on mounts of a first-day instance and of GlusterFS: first nearby, and then over a slow link,
/// where each request counts in full.
/// </summary>
internal sealed class EverydayBench : IBenchmark
{
    private const int MaxPercent = 1000;

    private static readonly Link[] Links =
    [
        new("near", TimeSpan.Zero, Percent: 100),
        new("far", TimeSpan.FromMilliseconds(20), Percent: 10),
    ];

    public string Name => "everyday";

    public string Purpose =>
        "everyday programs on a mount, compared with GlusterFS: [rounds, 5] [size, as in 10%] [near|far] [rows]";

    public async Task Run(string[] args)
    {
        var options = Options.Parse(args);
        foreach (var program in (string[])["git", "rsync", "sqlite3"])
            ExternalCommand.Require(program, $"Debian package {program}");

        await using var testbed = new Testbed();
        foreach (var link in options.Links)
        {
            var systems = await MountAsync(testbed, link);
            var work = new EverydayWork(Path.Combine(testbed.Folder, link.Key), options.Percent ?? link.Percent);
            await work.CreateAsync();

            List<Sample> samples = [];
            for (var round = 0; round <= options.Rounds; round++)
            {
                Console.Error.WriteLine(round == 0 ? "warming up" : $"round {round}");
                foreach (var system in systems)
                {
                    var measured = await RunRoundAsync(work, options.Rows, system, $"{link.Key}-{round}");
                    samples.AddRange(round == 0 ? [] : measured);
                }
            }
            Print($"{work.Files} files, {link.RoundTrip.TotalMilliseconds:0} ms", samples);
        }
    }

    /// <summary>Returns the mounts of Eos and of GlusterFS, in that order.</summary>
    private static async Task<Mounts[]> MountAsync(Testbed testbed, Link link)
    {
        var gluster = await testbed.GetGlusterServersAsync();
        var nodes = await testbed.GetNodesAsync();
        NetworkNamespace? clients = null;
        if (link.RoundTrip > TimeSpan.Zero)
        {
            var distant = testbed.Own(new DistantNetwork(link.RoundTrip));
            await distant.StartAsync(Path.Combine(testbed.Folder, "network"));
            await distant.LinkAsync(IPAddress.Loopback, nodes.Ports);
            await distant.LinkAsync(GlusterServers.Address, gluster.Network.ListeningPorts, gluster.Network);
            clients = distant.Namespace;
        }

        return
        [
            await MountTwiceAsync("eos", mount => mount.MountHomeAsync(nodes, clients)),
            await MountTwiceAsync("glusterfs", mount => mount.MountGlusterAsync(clients ?? gluster.Network)),
        ];

        async Task<Mounts> MountTwiceAsync(string name, Func<MountedFolder, Task> mountAsync)
        {
            var main = testbed.Own(new MountedFolder($"{name}-{link.Key}", testbed.Folder));
            var cold = testbed.Own(new MountedFolder($"{name}-{link.Key}-cold", testbed.Folder));
            await mountAsync(main);
            await mountAsync(cold);
            return new(main.MountPoint, cold.MountPoint);
        }
    }

    /// <summary>Runs the selected steps and those that they need, and returns the times of the former.</summary>
    private static async Task<List<Sample>> RunRoundAsync(EverydayWork work, string[] rows, Mounts system, string name)
    {
        var folder = Directory.CreateDirectory(Path.Combine(system.Main, name)).FullName;
        var needed = work.Steps.Where(step => rows.Contains(step.Key)).SelectMany(step => step.Needs).Union(rows);
        List<Sample> samples = [];
        foreach (var step in work.Steps.Where(step => needed.Contains(step.Key)))
        {
            var began = Stopwatch.GetTimestamp();
            await work.RunAsync(step.Script, folder, Path.Combine(system.Cold, name));
            if (rows.Contains(step.Key))
                samples.Add(new(step.Title, system, Stopwatch.GetElapsedTime(began).TotalSeconds));
        }
        return samples;
    }

    private static void Print(string title, List<Sample> samples)
    {
        Report.TableHeader(title, "Eos", "GlusterFS", "Ratio");
        List<double> ratios = [];
        foreach (var row in samples.GroupBy(sample => sample.Title))
        {
            var seconds = row.GroupBy(sample => sample.System, sample => sample.Seconds)
                .Select(Report.MedianOf)
                .ToList();
            ratios.Add(seconds[1] / seconds[0]);
            Report.TableRow([row.Key, .. Report.CompareTimes(seconds[0], seconds[1])]);
        }
        Report.TableRow(["Geometric mean", "", "", $"{Math.Exp(ratios.Average(Math.Log)):f2}"]);
    }

    /// <param name="Percent">The default of <see cref="EverydayWork.Percent"/>.</param>
    private sealed record Link(string Key, TimeSpan RoundTrip, int Percent);

    /// <param name="Cold">A second mount, which has cached nothing of what the main one writes.</param>
    private sealed record Mounts(string Main, string Cold);

    private sealed record Sample(string Title, Mounts System, double Seconds);

    /// <param name="Percent">The amount of work, or null for the default of each link.</param>
    private sealed record Options(int Rounds, int? Percent, Link[] Links, string[] Rows)
    {
        public static Options Parse(string[] args)
        {
            var sizes = args.Where(arg => arg.EndsWith('%')).ToList();
            var counts = args.Except(sizes).Where(arg => arg is [>= '0' and <= '9', ..]).ToList();
            var names = args.Except(sizes).Except(counts).ToList();
            var rows = new EverydayWork("", 100).Steps.Select(step => step.Key).ToArray();
            var known = EverydayBench.Links.Select(link => link.Key).Concat(rows).ToList();
            if (names.Except(known).FirstOrDefault() is { } unknown)
                throw new EosException(
                    Errno.Invalid,
                    $"unknown row '{unknown}'; choose from {string.Join(' ', known)}"
                );

            var links = Array.FindAll(EverydayBench.Links, link => names.Contains(link.Key));
            return new(
                counts is [] ? Report.Rounds : Testbed.ParseRounds(string.Join(' ', counts)),
                sizes is [] ? null : ParsePercent(string.Join(' ', sizes)),
                links is [] ? EverydayBench.Links : links,
                rows.Intersect(names).Any() ? [.. rows.Intersect(names)] : rows
            );
        }

        private static int ParsePercent(string text) =>
            int.TryParse(text[..^1], CultureInfo.InvariantCulture, out var percent) && percent is > 0 and <= MaxPercent
                ? percent
                : throw new EosException(Errno.Invalid, $"the size must be 1% to {MaxPercent}%, but is '{text}'");
    }
}
