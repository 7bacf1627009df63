using System.Text;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Builds a node program that acts as the next release, with one more message level and format. To avoid a compilation,
/// it patches the string of <see cref="Levels.Current"/> in a copy of this build.
/// </summary>
internal static class NextBuild
{
    public static Levels Levels { get; } =
        new(Above(Levels.Current.Messages.Highest), Above(Levels.Current.Formats.Highest));

    /// <param name="levels">The supported levels, or null for those of the next release.</param>
    /// <returns>The path of the program.</returns>
    public static string Create(TemporaryFolder folder, Levels? levels = null)
    {
        foreach (var entry in new DirectoryInfo(AppContext.BaseDirectory).EnumerateFileSystemInfos())
        {
            var isOurs = entry is FileInfo && entry.Name.StartsWith("eos", StringComparison.OrdinalIgnoreCase);
            if (isOurs)
                File.Copy(entry.FullName, folder.Of(entry.Name));
            else
                File.CreateSymbolicLink(folder.Of(entry.Name), entry.FullName);
        }

        var library = folder.Of(Path.GetFileName(typeof(Levels).Assembly.Location));
        var bytes = File.ReadAllBytes(library);
        var now = Encoding.Unicode.GetBytes($"{Levels.Current}");

        // The string's length can't change, so the optional space makes room for a further digit.
        var text = $"{levels ?? Levels}".Replace(", ", ",").PadRight($"{Levels.Current}".Length);
        var next = Encoding.Unicode.GetBytes(text);
        Assert.Equal(now.Length, next.Length);
        next.CopyTo(bytes, bytes.AsSpan().IndexOf(now));
        File.WriteAllBytes(library, bytes);
        return folder.Of(EosProcess.ThisBuild);
    }

    private static LevelRange Above(int level) => new(level, level + 1);
}
