using Xunit.Sdk;

namespace Eos.Tests.Support.Deaths;

/// <summary>Runs <c>table.py</c>, which crosses each kind of writer and reader with each kind of death.</summary>
internal static class DeathTable
{
    /// <summary>Throws if a client fails or hangs, or if acknowledged data is wrong.</summary>
    public static Task RunAsync(string[] options, TimeSpan limit, Action<string> progress)
    {
        string[] arguments = ["--dotnet-client", typeof(DeathTable).Assembly.Location, .. options];
        var quoted = arguments.Select(argument => $"'{argument.Replace("'", @"'\''")}'");
        return MortalSite.RunAsync($"death_table {string.Join(' ', quoted)} >&3", limit, progress);
    }

    /// <summary>Implements <c>./eos chaos --power-loss</c>.</summary>
    public static async Task<int> MeasureAsync(string[] options)
    {
        if (new MortalSiteFactAttribute().Skip is { } lack)
        {
            Console.Error.WriteLine(lack);
            return 1;
        }

        try
        {
            await RunAsync(options, TimeSpan.FromDays(1), Console.WriteLine);
            return 0;
        }
        catch (XunitException failure)
        {
            Console.Error.WriteLine(failure.Message);
            return 1;
        }
    }
}
