namespace Eos.Tests.Support;

/// <summary>
/// The pages of docs/guides and their examples. A test that runs a section names it by a constant of this class
/// followed by the literal heading, which is how <see cref="Architecture.GuideCoverageTests"/> finds it.
/// </summary>
internal static class Guide
{
    public const string Folder = "docs/guides/";
    public const string AnalyzeData = Folder + "analyze-data.md";
    public const string Backup = Folder + "backup.md";
    public const string Certificate = Folder + "certificate.md";
    public const string ConnectClients = Folder + "connect-clients.md";
    public const string DotnetClient = Folder + "dotnet-client.md";
    public const string FirstDay = Folder + "first-day.md";
    public const string Containers = Folder + "containers.md";
    public const string Grow = Folder + "grow.md";
    public const string ImportData = Folder + "import-data.md";
    public const string Install = Folder + "install.md";
    public const string Kubernetes = Folder + "kubernetes.md";
    public const string Laptop = Folder + "laptop.md";
    public const string Mirror = Folder + "mirror.md";
    public const string MoveFromEos = Folder + "move-from-eos.md";
    public const string MoveFromMinio = Folder + "move-from-minio.md";
    public const string PlanALargeSite = Folder + "plan-a-large-site.md";
    public const string Programs = Folder + "programs.md";
    public const string Runbook = Folder + "runbook.md";
    public const string SetQuotas = Folder + "set-quotas.md";
    public const string SignOn = Folder + "sign-on.md";
    public const string Sites = Folder + "sites.md";
    public const string ShareData = Folder + "share-data.md";
    public const string UndoADeletion = Folder + "undo-a-deletion.md";
    public const string Upgrade = Folder + "upgrade.md";

    /// <summary>The arguments with which the first day creates its first node, beginning with "server".</summary>
    public static IEnumerable<string> FirstNodeArguments =>
        FirstDaySetup.First(line => line.Contains(" --init ")).Split(' ').SkipWhile(arg => arg != "server");

    /// <summary>The lines of the first day that follow the last node's join.</summary>
    public static IEnumerable<string> FirstDayCommands =>
        FirstDaySetup.Reverse().TakeWhile(line => !line.Contains("# on ")).Reverse();

    private static IEnumerable<string> FirstDaySetup => Section(FirstDay, "Set up the instance");

    /// <summary>
    /// Returns every line of the page's code blocks with its heading. Continued lines are joined. C# is left out,
    /// because it is quoted from the samples.
    /// </summary>
    public static IEnumerable<(string Heading, string Line)> ExamplesOf(string page)
    {
        var heading = "";
        var isFenced = false;
        var isCSharp = false;
        foreach (var line in File.ReadAllText(RepositoryFile.Path(page)).Replace("\\\n", "").Split('\n'))
        {
            if (line.TrimStart().StartsWith("```", StringComparison.Ordinal))
                (isFenced, isCSharp) = (!isFenced, line == "```csharp");
            else if (isCSharp)
                continue;
            else if (isFenced || line.StartsWith("    ", StringComparison.Ordinal))
                yield return (heading, line.Trim());
            else if (line.StartsWith('#'))
                heading = line.TrimStart('#', ' ');
        }
    }

    /// <summary>Returns the examples between a heading and the next one, and fails if there are none.</summary>
    public static IReadOnlyList<string> Section(string page, string heading)
    {
        var lines = ExamplesOf(page).Where(e => e.Heading == heading).Select(e => e.Line).ToList();
        Assert.True(lines.Count > 0, $"{page} has no examples under '{heading}'");
        return lines;
    }
}
