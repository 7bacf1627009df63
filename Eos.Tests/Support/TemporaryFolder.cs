namespace Eos.Tests.Support;

/// <summary>A temporary folder for one test, deleted recursively on disposal.</summary>
public sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("eos-test-").FullName;

    public string Of(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Returns the sorted relative paths of all files in the tree.</summary>
    public string[] Files() =>
        [
            .. Directory
                .EnumerateFiles(Path, "*", SearchOption.AllDirectories)
                .Select(f => System.IO.Path.GetRelativePath(Path, f))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Deletes the folder. Safe to call more than once, because it may be shared.</summary>
    public void Dispose()
    {
        if (Directory.Exists(Path))
            Directory.Delete(Path, recursive: true);
    }
}
