namespace Eos.Tests.Support;

/// <summary>
/// Finds repository files that tests compare output with. <c>EOS_ACCEPT=1</c> rewrites them for review.
/// </summary>
public static class RepositoryFile
{
    public static string Root { get; } = FindRoot();

    public static string Path(string relative) => System.IO.Path.Combine(Root, relative);

    /// <summary>Asserts that the file's content equals <paramref name="actual"/>.</summary>
    public static void MustEqual(string relative, string actual)
    {
        if (Environment.GetEnvironmentVariable("EOS_ACCEPT") == "1")
            File.WriteAllText(Path(relative), actual);
        Assert.True(
            File.Exists(Path(relative)),
            $"{relative} is missing: run with EOS_ACCEPT=1 and read what it writes"
        );
        Assert.Equal(File.ReadAllText(Path(relative)), actual);
    }

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(System.IO.Path.Combine(folder.FullName, "eos-actors.sln")))
                return folder.FullName;
        throw new InvalidOperationException("the tests run outside of the repository");
    }
}
