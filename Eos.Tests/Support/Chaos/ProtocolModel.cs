using System.Globalization;

namespace Eos.Tests.Support.Chaos;

/// <summary>Runs the scripts in <c>Support/Protocols</c>, which check a node's interfaces against a model.</summary>
internal static class ProtocolModel
{
    /// <param name="amount">A number of seeds, or of minutes with the suffix <c>m</c>.</param>
    public static Task<Outcome> RunAsync(int firstSeed, string amount) =>
        RunScriptAsync("model.py", $"{firstSeed} {amount}");

    /// <summary>Checks programs that keep files open and locked while their mounts are suspended.</summary>
    public static Task<Outcome> RunOpenFilesAsync(int seed) => RunScriptAsync("open_files.py", $"{seed}");

    /// <summary>Checks who can list, restore and purge what the members of a team delete by any interface.</summary>
    public static Task<Outcome> RunTeamBinsAsync(int seed) => RunScriptAsync("team_bins.py", $"{seed}");

    /// <summary>Checks what the recipients of shares can do, and what a team gets, by every interface.</summary>
    public static Task<Outcome> RunSharesAsync(int seed) => RunScriptAsync("shares.py", $"{seed}");

    /// <summary>Checks that a mount drops what it has cached of a share that is removed or expires.</summary>
    public static Task<Outcome> RunShareEndsAsync() => RunScriptAsync("share_ends.py", "");

    /// <summary>Checks that the saves of real programs change nobody's access.</summary>
    public static Task<Outcome> RunSavesAsync(string programs) => RunScriptAsync("saves.py", programs);

    private static async Task<Outcome> RunScriptAsync(string name, string arguments)
    {
        using var script = StartScript.OfThisBuild();
        script["PYTHONDONTWRITEBYTECODE"] = "1";
        script["EOS_TESTS"] = typeof(ProtocolModel).Assembly.Location;
        script["EOS_DOTNET"] = StartScript.Dotnet;
        var model = RepositoryFile.Path($"Eos.Tests/Support/Protocols/{name}");
        return await script.RunAsync($"chmod 755 .; PATH=$PWD/artifacts/host:$PATH python3 '{model}' {arguments}");
    }

    /// <summary>Implements <c>./eos chaos --protocols</c>.</summary>
    public static async Task<int> SearchAsync(TimeSpan time, int seed)
    {
        if (new FuseFactAttribute("python3", "xrdcp", "zstdcat").Skip is { } lack)
        {
            Console.Error.WriteLine(lack);
            return 1;
        }

        Console.WriteLine($"seed {seed}");
        var outcome = await RunAsync(seed, string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes}m"));
        Console.Write(outcome.Output);
        Console.Error.Write(outcome.Error);
        return outcome.Code;
    }
}
