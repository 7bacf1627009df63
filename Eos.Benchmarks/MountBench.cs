using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>Times common programs on a mount of one node, compared with the local disk, bindfs and SeaweedFS.</summary>
public sealed class MountBench : IBenchmark
{
    private const int FilesInDirectory = 100;

    public string Name => "mount";

    public string Purpose =>
        "programs on a mount, compared with bindfs and SeaweedFS: [MiB, 1024] [files, 10000] [rounds, 5]";

    public async Task Run(string[] args)
    {
        var numbers = args.Select(arg => int.Parse(arg, CultureInfo.InvariantCulture)).ToList();
        var mebibytes = numbers is [var size, ..] ? size : 1024;
        var files = numbers is [_, var count, ..] ? count : 10_000;
        var rounds = numbers is [_, _, var times] ? times : 5;
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        List<MountedFolder> all = [new("disk", folder), new("eos", folder)];
        try
        {
            await all[1].MountEosAsync();
            if (Add("bindfs", "bindfs", "Debian package bindfs"))
                await all[^1].MountBindfsAsync();
            if (Add("seaweedfs", "weed", "conda-forge package seaweedfs"))
                await all[^1].MountSeaweedAsync();
            MakeTree(Path.Combine(folder, "tree"), files);
            await all[0].RunAsync($"head -c {mebibytes}M /dev/urandom > $L/large; tar -C $L -cf $L/tree.tar tree");
            await CompareAsync(all, mebibytes, files, rounds);
            await CompareSlowLinkAsync(all);
        }
        finally
        {
            foreach (var mount in all)
                await mount.DisposeAsync();
            Directory.Delete(folder, recursive: true);
        }

        bool Add(string name, string program, string package)
        {
            if (ServerProcess.Exists(program))
                all.Add(new MountedFolder(name, folder));
            else
                Console.Error.WriteLine($"skipping {name}: needs {program} ({package})");
            return all[^1].Name == name;
        }
    }

    private static void MakeTree(string top, int files)
    {
        var random = new Random(1);
        var bytes = new byte[4096];
        for (var i = 0; i < files; i++)
        {
            random.NextBytes(bytes);
            var directory = Directory.CreateDirectory(Path.Combine(top, $"{i / FilesInDirectory}"));
            File.WriteAllBytes(Path.Combine(directory.FullName, $"{i}"), bytes);
        }
    }

    /// <summary>Measures the slow mounts on the existing clone, in one round, since only the first is cold.</summary>
    private static async Task CompareSlowLinkAsync(List<MountedFolder> all)
    {
        const string status = "git -C clone status --short > /dev/null";
        (string Name, string Line)[] lines =
        [
            ("at 20 ms: reading docs/", "find clone/docs -type f -exec cat {} + > /dev/null"),
            ("git status, cold", status),
            ("git status, warm", status),
        ];
        foreach (var (name, line) in lines)
        {
            Console.Write($"{name, -34}");
            foreach (var mount in all)
                Console.Write(mount.HasSlowMount ? $"{await mount.RunAsync(line, isFar: true), 11:f3}" : $"{"-", 11}");
            Console.WriteLine();
        }
    }

    private static async Task CompareAsync(List<MountedFolder> all, int mebibytes, int files, int rounds)
    {
        var few = Math.Max(4, files / 10);
        var repository = (
            await ServerProcess.RunAsync("git", "-C", AppContext.BaseDirectory, "rev-parse", "--show-toplevel")
        ).Trim();
        const string status = "git -C clone status --short > /dev/null";
        const string pause = "sleep 1.1"; // Longer than the kernel caches names.
        (string Name, string Before, string Line)[] lines =
        [
            ($"{mebibytes} MiB in, with fsync", "", "dd if=$L/large of=large bs=1M conv=fsync status=none"),
            (
                "the same out",
                "dd if=large iflag=nocache count=0 status=none",
                "dd if=large of=/dev/null bs=1M status=none"
            ),
            ($"tar x of {files} files of 4 KiB", "rm large", "tar xf $L/tree.tar"),
            ("find -ls", pause, "find tree -ls > /dev/null"),
            ("reading them", "", "find tree -type f -exec cat {} + > /dev/null"),
            ("rm -rf", "", "rm -rf tree"),
            ("git clone of this repository", "rm -rf clone", $"git clone -q --depth 1 'file://{repository}' clone"),
            ("git status, warm", $"{pause}; {status}; {pause}; {status}; {pause}", status),
            .. ((int[])[1, 4]).SelectMany(processes =>
                new[]
                {
                    ($"create {few}, {processes} at a time", "mkdir many", Each("touch", processes)),
                    ("stat them", pause, Each("stat", processes)),
                    ("unlink them", "", $"{Each("rm", processes)}; rmdir many"),
                }
            ),
        ];

        var seconds = lines.Select(_ => all.ConvertAll(_ => new List<double>())).ToList();
        for (var round = 0; round < rounds; round++)
        for (var line = 0; line < lines.Length; line++)
        for (var i = 0; i < all.Count; i++)
        {
            await all[i].RunAsync(lines[line].Before);
            seconds[line][i].Add(await all[i].RunAsync(lines[line].Line));
        }

        Console.WriteLine($"{"seconds", -34}{string.Concat(all.Select(mount => $"{mount.Name, 11}"))}");
        foreach (var (line, ofMounts) in lines.Zip(seconds))
        {
            var medians = ofMounts.Select(times => times.Order().ElementAt(rounds / 2));
            Console.WriteLine($"{line.Name, -34}{string.Concat(medians.Select(median => $"{median, 11:f3}"))}");
        }

        string Each(string program, int processes) =>
            $"seq -f many/%.0f {few} | xargs -P {processes} -n {few / processes} {program} > /dev/null";
    }
}
