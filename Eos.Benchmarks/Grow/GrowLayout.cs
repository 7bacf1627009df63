using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>The paths and ids of the generated files, which are numbered from 0.</summary>
internal static class GrowLayout
{
    public const string Root = "/eos/dev/grow";
    public const int FilesPerDirectory = 1000;
    public const int DirectoriesPerStage = 100;
    public const int FilesPerStage = FilesPerDirectory * DirectoriesPerStage;
    public const int MaxFiles = 1_000_000_000;

    /// <summary>The first generated id, above those that a new node uses before the range is reserved.</summary>
    private const ulong FirstId = 1 << 20;

    public static FileId FileIdOf(int file) => new(FirstId + (ulong)file);

    public static DirectoryId DirectoryIdOf(int file) => new(FirstId + (ulong)(file / FilesPerDirectory));

    public static string StagePath(int stage) => $"{Root}/{stage:d4}";

    public static string DirectoryName(int file) => $"{file / FilesPerDirectory % DirectoriesPerStage:d2}";

    /// <summary>Returns a 27-character name, of which eight characters are pseudo-random.</summary>
    public static string FileName(int file) => $"run{file:d10}-{unchecked((uint)file * 2654435761):x8}.root";

    public static string PathOf(int file) =>
        $"{StagePath(file / FilesPerStage)}/{DirectoryName(file)}/{FileName(file)}";
}
