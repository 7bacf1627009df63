using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Eos.Program;

/// <summary>The files that the demo stores: a limited number of small files and one large file.</summary>
/// <param name="Origin">A description of where the small files come from.</param>
/// <param name="Large">The name of the large file, which is in the top directory.</param>
internal sealed record DemoFiles(string Origin, int SmallCount, string Large, long LargeBytes)
{
    private const int MaxSmallFiles = 100,
        MaxSmallBytes = 256 << 10,
        MaxLargeBytes = 32 << 20;

    public int Count => SmallCount + 1;

    /// <summary>
    /// Copies source files of a checkout, or small libraries of the .NET runtime if there is no checkout. The large
    /// file always comes from the runtime.
    /// </summary>
    public static DemoFiles CopyTo(string folder, string? checkout)
    {
        var runtime = new DirectoryInfo(RuntimeEnvironment.GetRuntimeDirectory());
        var sources = checkout is null ? null : new DirectoryInfo(Path.Combine(checkout, "Eos.Actors"));
        var (origin, root, files) = sources is { Exists: true }
            ? ("source files of Eos", sources, SourcesIn(sources))
            : ("small libraries of .NET", runtime, runtime.EnumerateFiles("*.dll"));
        var small = files
            .Where(file => file.Length <= MaxSmallBytes)
            .OrderBy(file => file.FullName, StringComparer.Ordinal)
            .Take(MaxSmallFiles)
            .ToList();
        foreach (var file in small)
            Copy(file, Path.Combine(folder, "small", Path.GetRelativePath(root.FullName, file.FullName)));

        var large = runtime.EnumerateFiles().Where(file => file.Length <= MaxLargeBytes).MaxBy(file => file.Length)!;
        Copy(large, Path.Combine(folder, large.Name));
        return new DemoFiles(origin, small.Count, large.Name, large.Length);
    }

    /// <summary>Returns the sorted relative paths of all files in a directory tree, each with its SHA-256.</summary>
    public static List<string> ComputeHashes(string folder) =>
        [
            .. Directory
                .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
                .Select(file =>
                    $"{Path.GetRelativePath(folder, file)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"
                )
                .Order(StringComparer.Ordinal),
        ];

    private static IEnumerable<FileInfo> SourcesIn(DirectoryInfo project) =>
        project
            .EnumerateDirectories()
            .Where(module => module.Name is not ("bin" or "obj"))
            .SelectMany(module => module.EnumerateFiles("*.cs", SearchOption.AllDirectories));

    private static void Copy(FileInfo file, string target)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        file.CopyTo(target);
    }
}
