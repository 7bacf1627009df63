using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;

namespace Eos.Program;

/// <summary>The files that the demo stores: the sources in a checkout, else some that it makes.</summary>
internal static class DemoFiles
{
    /// <summary>A file that is among them in both cases.</summary>
    public const string Sample = "README.md";

    private const int MadeUp = 1000;
    private static readonly string[] Built = ["bin", "obj", "artifacts", "TestResults", ".git", ".eos"];

    /// <returns>How many.</returns>
    public static int CopyTo(string folder, string? checkout)
    {
        var files = checkout is null
            ? MakeUp()
            : Sources(checkout).Select(file => (file, File.ReadAllBytes(Path.Combine(checkout, file))));
        var count = 0;
        foreach (var (name, bytes) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, name))!);
            File.WriteAllBytes(Path.Combine(folder, name), bytes);
            count++;
        }
        return count;
    }

    /// <summary>Each file below a folder with its SHA-256, in order.</summary>
    public static List<string> Sums(string folder) =>
        [
            .. Directory
                .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
                .Select(file =>
                    $"{Path.GetRelativePath(folder, file)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"
                )
                .Order(StringComparer.Ordinal),
        ];

    private static IEnumerable<(string Name, byte[] Bytes)> MakeUp() =>
        Enumerable
            .Range(1, MadeUp - 1)
            .Select(n =>
                ($"run{n % 10}/file{n}", RandomNumberGenerator.GetBytes(RandomNumberGenerator.GetInt32(32 << 10)))
            )
            .Append((Sample, "Files of random bytes, made by eos demo.\n"u8.ToArray()));

    private static IEnumerable<string> Sources(string checkout) =>
        (Versioned(checkout) ?? Walk(checkout, "")).Distinct().Where(file => File.Exists(Path.Combine(checkout, file)));

    /// <summary>Null: git does not know the folder.</summary>
    private static IEnumerable<string>? Versioned(string checkout)
    {
        try
        {
            var start = new ProcessStartInfo("git", ["-C", checkout, "ls-files", "-z"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using var git = Process.Start(start)!;
            var files = git.StandardOutput.ReadToEnd().Split('\0', StringSplitOptions.RemoveEmptyEntries);
            return files.Contains(Sample) ? files : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static IEnumerable<string> Walk(string checkout, string below) =>
        new DirectoryInfo(Path.Combine(checkout, below))
            .EnumerateFileSystemInfos()
            .Where(entry => !Built.Contains(entry.Name) && entry.LinkTarget is null)
            .SelectMany(entry =>
                entry is DirectoryInfo
                    ? Walk(checkout, Path.Combine(below, entry.Name))
                    : [Path.Combine(below, entry.Name)]
            );
}
