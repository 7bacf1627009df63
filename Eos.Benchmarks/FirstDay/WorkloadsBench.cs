using System.Diagnostics;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Times the programs of workloads.py on a first-day instance, compared with MinIO by S3 and with SeaweedFS on a mount.
/// Each round reads its own copy of the data, which another client has stored, so no client has it in a cache.
/// </summary>
internal sealed class WorkloadsBench : IBenchmark
{
    private static readonly Access S3 = new("s3", "S3", "MinIO", GetBucketsAsync);
    private static readonly Access Mount = new("mount", "Mount", "SeaweedFS", testbed =>
        GetMountsAsync(testbed, mount => mount.MountPoint)
    );
    private static readonly Access SlowMount = new("slow-mount", "Mount at 50 ms", "SeaweedFS", testbed =>
        GetMountsAsync(testbed, mount => mount.SlowMountPoint)
    );

    private static readonly Workload[] Workloads =
    [
        new("parquet", "Parquet columns", S3, Mount),
        new("zarr", "zarr chunks", S3, Mount),
        new("root", "One ROOT branch", S3, Mount),
        new("sequential", "Sequential read", S3, Mount),
        new("fio", "fio random reads", Mount),
        new("sqlite", "SQLite lookups", Mount),
        new("streams", "Two streams", SlowMount),
    ];

    private static readonly string Script = Path.Combine(AppContext.BaseDirectory, "FirstDay", "workloads.py");

    public string Name => "workloads";

    public string Purpose =>
        "analysis programs on a first-day instance, compared with MinIO and SeaweedFS: [rounds, 5] [rows]";

    private static string Python => ExternalCommand.FindInstalled("analysis/bin/python");

    public async Task Run(string[] args)
    {
        var hasRounds = args is [[>= '0' and <= '9', ..], ..];
        var rounds = hasRounds ? Testbed.ParseRounds(args[0]) : Report.Rounds;
        var rows = SelectRows(hasRounds ? args[1..] : args);
        await using var testbed = new Testbed();

        Report.TableHeader("Workload", "Access", "Compared with", "Eos", "Other", "Ratio");
        foreach (var (workload, access) in rows)
        {
            var original = Path.Combine(testbed.Folder, "originals", workload.Key);
            if (!Directory.Exists(original))
                await new ExternalCommand(Python).RunAsync([Script, "create", workload.Key, original]);

            var targets = await access.GetTargetsAsync(testbed);
            string[] copies = [.. Enumerable.Range(0, rounds + 1).Select(n => $"{workload.Key}-{access.Key}-{n}")];
            foreach (var copy in copies)
                await Task.WhenAll(targets.Select(target => target.UploadAsync(original, copy)));
            await ServerProcess.RunAsync("sync");

            var seconds = await MeasureAsync(workload, original, targets, copies);
            Report.TableRow([
                workload.Title,
                access.Title,
                access.Rival,
                .. Report.CompareTimes(seconds[0], seconds[1]),
            ]);
        }
    }

    /// <param name="names">Workloads, kinds of access, or both as in <c>zarr:s3</c>. No name selects all rows.</param>
    private static List<Row> SelectRows(string[] names)
    {
        List<Row> rows =
        [
            .. from workload in Workloads from access in workload.Accesses select new Row(workload, access),
        ];
        var known = rows.SelectMany(row => row.Names).Distinct().Order(StringComparer.Ordinal).ToList();
        if (names.Except(known).FirstOrDefault() is { } unknown)
            throw new EosException(Errno.Invalid, $"unknown row '{unknown}'; choose from {string.Join(' ', known)}");
        return names is [] ? rows : rows.FindAll(row => row.Names.Intersect(names).Any());
    }

    /// <summary>Returns the median time of each target in seconds. The first copy only warms up.</summary>
    private static async Task<double[]> MeasureAsync(
        Workload workload,
        string original,
        Target[] targets,
        string[] copies
    )
    {
        var clients = Array.ConvertAll(targets, target =>
            new ExternalCommand(Python, target.Variables).Start(Script, "run", workload.Key, original)
        );
        try
        {
            var seconds = Array.ConvertAll(targets, _ => new List<double>());
            foreach (var copy in copies)
                for (var i = 0; i < targets.Length; i++)
                    seconds[i].Add(await TimeAsync(clients[i], $"{targets[i].Root}/{copy}"));
            return Array.ConvertAll(seconds, times => Report.MedianOf(times.Skip(1)));
        }
        finally
        {
            foreach (var client in clients)
            {
                client.Kill();
                await client.WaitForExitAsync();
                client.Dispose();
            }
        }
    }

    private static async Task<double> TimeAsync(Process client, string location)
    {
        await client.StandardInput.WriteLineAsync(location);
        var seconds = await client.StandardOutput.ReadLineAsync()
            ?? throw new EosException(Errno.InputOutput, $"the workload failed on {location}");
        return double.Parse(seconds, CultureInfo.InvariantCulture);
    }

    private static async Task<Target[]> GetBucketsAsync(Testbed testbed) =>
        Array.ConvertAll(await testbed.GetBucketsAsync(), bucket => new Target(
            TlsBucket.Url,
            bucket.Variables,
            (from, name) => bucket.CopyAsync(from, $"{TlsBucket.Url}/{name}")
        ));

    private static async Task<Target[]> GetMountsAsync(Testbed testbed, Func<MountedFolder, string> mountPointOf)
    {
        var (eos, seaweed) = await testbed.GetMountsAsync();
        var nodes = await testbed.GetNodesAsync();
        return [new(mountPointOf(eos), [], UploadToEosAsync), new(mountPointOf(seaweed), [], UploadToFilerAsync)];

        Task UploadToEosAsync(string from, string name) =>
            nodes.User.RunAsync(["sync", from, $"{FirstDayNodes.Home}/{name}"]);

        Task UploadToFilerAsync(string from, string name)
        {
            var uploads = Directory
                .GetFiles(from, "*", SearchOption.AllDirectories)
                .SelectMany(file =>
                    (string[])["-T", file, $"{seaweed.FilerUrl}{name}/{Path.GetRelativePath(from, file)}"]
                );
            return new ExternalCommand("curl").RunAsync(["-fsS", "--fail-early", .. uploads]);
        }
    }

    /// <param name="Key">The name on the command line and in workloads.py.</param>
    private sealed record Workload(string Key, string Title, params Access[] Accesses);

    /// <param name="GetTargetsAsync">Returns Eos and its rival, in that order.</param>
    private sealed record Access(string Key, string Title, string Rival, Func<Testbed, Task<Target[]>> GetTargetsAsync);

    /// <param name="UploadAsync">Stores a local folder under a name below <paramref name="Root"/>.</param>
    private sealed record Target(string Root, string[] Variables, Func<string, string, Task> UploadAsync);

    private sealed record Row(Workload Workload, Access Access)
    {
        public string[] Names => [Workload.Key, Access.Key, $"{Workload.Key}:{Access.Key}"];
    }
}
