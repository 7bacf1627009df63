using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>Compares <c>eos sync</c> with rclone, alternately copying small files to one node.</summary>
public sealed class SyncBench : IBenchmark
{
    private const int FilesPerDirectory = 100,
        Size = 4096,
        Jobs = 32;

    public string Name => "sync";

    public string Purpose => "small files with eos sync, compared with rclone over S3: [files, default 10000]";

    public async Task Run(string[] args)
    {
        var node = Environment.GetEnvironmentVariable("EOS_NODE")
            ?? throw new InvalidOperationException("EOS_NODE is not set; run this benchmark with ./eos bench sync");
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var eos = await ObjectServer.StartEosAsync(Path.Combine(folder, "eos"));
            await using var source = new MountedFolder("source", folder);
            Fill(source.MountPoint, args is [var count] ? int.Parse(count, CultureInfo.InvariantCulture) : 10_000);
            var sync = $"EOS_SOCKET=$L/eos/node1/socket '{Path.GetDirectoryName(node)}/eos' -s sync . /eos/dev/round";
            var rclone =
                $"env -u AWS_CA_BUNDLE NO_PROXY='*' rclone --config /dev/null --transfers {Jobs} --s3-provider Other "
                + $"--s3-endpoint http://127.0.0.1:{eos.Port} --s3-access-key-id {S3Client.KeyId} "
                + $"--s3-secret-access-key {S3Client.Secret} sync . :s3:bench/round";
            var rounds = new List<(double Ours, double Theirs)>();
            for (var round = 0; round <= Report.Rounds; round++)
                rounds.Add((await source.RunAsync($"{sync}{round}"), await source.RunAsync($"{rclone}{round}")));
            var (ours, theirs) = (Median(round => round.Ours), Median(round => round.Theirs));
            Console.WriteLine($"seconds  eos sync {ours:f1}  rclone {theirs:f1}  ratio {theirs / ours:f2}");

            // The first round is a warm-up and is not counted.
            double Median(Func<(double Ours, double Theirs), double> seconds) =>
                rounds.Skip(1).Select(seconds).Order().ElementAt(Report.Rounds / 2);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static void Fill(string top, int files)
    {
        var (random, bytes) = (new Random(1), new byte[Size]);
        for (var file = 0; file < files; file++)
        {
            random.NextBytes(bytes);
            var directory = Directory.CreateDirectory(Path.Combine(top, $"{file / FilesPerDirectory}"));
            File.WriteAllBytes(Path.Combine(directory.FullName, $"{file}"), bytes);
        }
    }
}
