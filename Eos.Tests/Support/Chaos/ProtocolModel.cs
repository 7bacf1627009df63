using System.Globalization;

namespace Eos.Tests.Support.Chaos;

/// <summary>Runs <c>Support/Protocols/model.py</c>, which checks all interfaces of a node against one model.</summary>
internal static class ProtocolModel
{
    /// <param name="amount">A number of seeds, or of minutes with the suffix <c>m</c>.</param>
    public static async Task<Outcome> RunAsync(int firstSeed, string amount)
    {
        using var script = StartScript.OfThisBuild();
        script["PYTHONDONTWRITEBYTECODE"] = "1";
        script["EOS_TESTS"] = typeof(ProtocolModel).Assembly.Location;
        script["EOS_DOTNET"] = StartScript.Dotnet;
        var model = RepositoryFile.Path("Eos.Tests/Support/Protocols/model.py");
        return await script.RunAsync(
            $"chmod 755 .; PATH=$PWD/artifacts/host:$PATH python3 '{model}' {firstSeed} {amount}"
        );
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
