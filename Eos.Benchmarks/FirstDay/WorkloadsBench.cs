using System.Diagnostics;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Times the programs of workloads.py and writers.py on a first-day instance, and on a rival for each kind of access.
/// A round reads its own copy of the data, which another client has stored, so no client has it in a cache.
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
    private static readonly Access SyncedMount = new("mount", "Mount", "GlusterFS", GetSyncedMountsAsync);
    private static readonly Access XRootD = new("xrootd", "root://", "XRootD", GetRootServersAsync);
    private static readonly Access Release = new("release", "Mount", "Last release", GetReleasesAsync);

    private static readonly Workload[] Readers =
    [
        new("parquet", "Parquet columns", S3, Mount),
        new("zarr", "zarr chunks", S3, Mount),
        new("root", "One ROOT branch", S3, Mount),
        new("sequential", "Sequential read", S3, Mount),
        new("fio", "fio random reads", Mount),
        new("sqlite", "SQLite lookups", Mount),
        new("streams", "Two streams", SlowMount),
    ];

    /// <summary>The last release starts last, so that its idle nodes do not slow the other rows.</summary>
    private static readonly Workload[] Writers =
    [
        new("multipart", "Multipart upload", S3),
        new("polars", "Small files by polars", S3),
        new("zarr-write", "zarr write", S3),
        new("zarr-delete", "zarr delete", S3),
        new("job-output", "Job output", XRootD),
        new("append", "Synced appends", SyncedMount),
        new("synced", "Synced 4 KiB writes", SyncedMount),
        new("pgbench", "pgbench", SyncedMount),
        new("cp", "`cp -r`", Release),
        new("rm", "`rm -rf`", Release),
    ];

    private static readonly string ReadScript = Path.Combine(AppContext.BaseDirectory, "FirstDay", "workloads.py");
    private static readonly string WriteScript = Path.Combine(AppContext.BaseDirectory, "FirstDay", "writers.py");

    public string Name => "workloads";

    public string Purpose =>
        "programs that read and write on a first-day instance, compared with rivals: [rounds, 5] [rows]";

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
            var targets = await access.GetTargetsAsync(testbed);
            string[] copies = [.. Enumerable.Range(0, rounds + 1).Select(n => $"{workload.Key}-{access.Key}-{n}")];
            var local = Path.Combine(testbed.Folder, "local", workload.Key);
            if (!workload.Writes)
                await StoreCopiesAsync(workload, local, targets, copies);
            await ServerProcess.RunAsync("sync");

            var seconds = await MeasureAsync(workload, local, targets, copies);
            Report.TableRow([
                workload.Title,
                access.Title,
                access.Rival,
                .. Report.CompareTimes(seconds[0], seconds[1]),
            ]);
        }
    }

    private static async Task StoreCopiesAsync(Workload workload, string original, Target[] targets, string[] copies)
    {
        if (!Directory.Exists(original))
            await new ExternalCommand(Python).RunAsync([ReadScript, "create", workload.Key, original]);
        foreach (var copy in copies)
            await Task.WhenAll(targets.Select(target => target.UploadAsync!(original, copy)));
    }

    /// <param name="names">Workloads, kinds of access, or both as in <c>zarr:s3</c>. No name selects all rows.</param>
    private static List<Row> SelectRows(string[] names)
    {
        List<Row> rows =
        [
            .. from workload in Readers.Concat(Writers)
            from access in workload.Accesses
            select new Row(workload, access),
        ];
        var known = rows.SelectMany(row => row.Names).Distinct().Order(StringComparer.Ordinal).ToList();
        if (names.Except(known).FirstOrDefault() is { } unknown)
            throw new EosException(Errno.Invalid, $"unknown row '{unknown}'; choose from {string.Join(' ', known)}");
        return names is [] ? rows : rows.FindAll(row => row.Names.Intersect(names).Any());
    }

    /// <summary>Returns the median time of each target in seconds. The first copy only warms up.</summary>
    private static async Task<double[]> MeasureAsync(Workload workload, string local, Target[] targets, string[] copies)
    {
        var clients = targets
            .Select(
                (target, i) =>
                    new ExternalCommand(Python, target.Variables).Start(
                        workload.Writes
                            ? [WriteScript, workload.Key, $"{local}/{i}"]
                            : [ReadScript, "run", workload.Key, local]
                    )
            )
            .ToArray();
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

    private static async Task<Target[]> GetRootServersAsync(Testbed testbed)
    {
        var nodes = await testbed.GetNodesAsync();
        var credentials = await nodes.CreateRootCredentialsAsync();
        return [new(nodes.RootUrl, credentials), new(await testbed.StartXRootDAsync(), [])];
    }

    private static async Task<Target[]> GetReleasesAsync(Testbed testbed)
    {
        var released = await testbed.GetReleasedHomeAsync();
        var current = await testbed.GetHomeAsync();
        return [new(current.MountPoint, []), new(released.MountPoint, [])];
    }

    /// <remarks>SeaweedFS is no rival here, because its mount never syncs.</remarks>
    private static async Task<Target[]> GetSyncedMountsAsync(Testbed testbed)
    {
        var gluster = await testbed.GetGlusterAsync();
        var eos = await testbed.GetHomeAsync();
        return [new(eos.MountPoint, []), new(gluster.MountPoint, [])];
    }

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

    /// <param name="Key">The name on the command line and in the script.</param>
    private sealed record Workload(string Key, string Title, params Access[] Accesses)
    {
        public bool Writes => Writers.Contains(this);
    }

    /// <param name="GetTargetsAsync">Returns Eos and its rival, in that order.</param>
    private sealed record Access(string Key, string Title, string Rival, Func<Testbed, Task<Target[]>> GetTargetsAsync);

    /// <param name="UploadAsync">Stores a local folder under a name below the root. Null if no reader needs it.</param>
    private sealed record Target(string Root, string[] Variables, Func<string, string, Task>? UploadAsync = null);

    private sealed record Row(Workload Workload, Access Access)
    {
        public string[] Names =>
            [Workload.Key, Access.Key, $"{Workload.Key}:{Access.Key}", Workload.Writes ? "writers" : "readers"];
    }
}
