using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>Provides the source files as text to the tests that enforce the coding rules.</summary>
internal static class SourceTree
{
    public static readonly string Root = FindRoot();

    public static readonly string[] Product =
    [
        "Eos.Actors",
        "Eos.Hosting",
        "Eos.Host",
        "Eos.Cli",
        "Eos.Mount",
        "Eos.Program",
    ];

    private static readonly ConcurrentDictionary<string, (string Path, string Text)[]> Folders = [];

    /// <summary>Returns every C# file of the projects, with its path relative to the repository root.</summary>
    public static IEnumerable<(string Path, string Text)> Of(params string[] projects) =>
        projects.SelectMany(project => Folders.GetOrAdd(project, folder => [.. Read(folder)]));

    /// <summary>Returns the matching lines as "path:line: text", ignoring comments.</summary>
    public static IEnumerable<string> Lines(Regex pattern, params string[] projects) =>
        from file in Of(projects)
        from line in file.Text.Split('\n').Select((text, index) => (Text: Code(text), Number: index + 1))
        where pattern.IsMatch(line.Text)
        select $"{file.Path}:{line.Number}: {line.Text.Trim()}";

    private static IEnumerable<(string Path, string Text)> Read(string folder) =>
        from file in Directory.EnumerateFiles(System.IO.Path.Combine(Root, folder), "*.cs", SearchOption.AllDirectories)
        let path = System.IO.Path.GetRelativePath(Root, file)
        where !path.Contains("/bin/") && !path.Contains("/obj/")
        select (path, File.ReadAllText(file));

    private static string Code(string line)
    {
        var comment = line.IndexOf("//", StringComparison.Ordinal);
        return comment < 0 || line.Contains("://") ? line : line[..comment];
    }

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(System.IO.Path.Combine(folder.FullName, "eos-actors.sln")))
            folder = folder.Parent;
        return folder?.FullName
            ?? throw new InvalidOperationException("the tests must run from below the repository's root");
    }
}
