using System.Globalization;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>Times everyday requests on a first-day instance, before and after it is filled like a large site.</summary>
internal sealed class SiteBench : IBenchmark
{
    private const double DefaultMinutes = 3;

    public string Name => "site";

    public string Purpose => "requests on an empty and a filled instance: [minutes per kind of data, 3] [rounds, 5]";

    public async Task Run(string[] args)
    {
        var limit = TimeSpan.FromMinutes(args is [] ? DefaultMinutes : ParseMinutes(args[0]));
        var rounds = args.Length > 1 ? Testbed.ParseRounds(string.Join(' ', args[1..])) : Report.Rounds;
        await using var testbed = new Testbed();
        var nodes = await testbed.GetNodesAsync();
        using var requests = new SiteRequests(nodes, testbed.Folder, rounds);
        await requests.PrepareAsync();
        var empty = await requests.MeasureAsync();
        var fullPages = await requests.MeasureFullPagesAsync();

        await using var fill = new SiteFill(nodes, testbed.Folder, limit);
        await fill.RunAsync();
        var filled = await requests.MeasureAsync();

        Compare("Empty", empty, filled.ToDictionary());
        Compare("One full page", fullPages, filled.ToDictionary());
    }

    private static void Compare(string title, List<(string, double)> baseline, Dictionary<string, double> filled)
    {
        Report.TableHeader("Request", title, "Filled", "Factor");
        foreach (var (name, before) in baseline)
            Report.TableRow([name, $"{before:f3} s", $"{filled[name]:f3} s", $"{filled[name] / before:f2}"]);
    }

    private static double ParseMinutes(string text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out var minutes) && minutes is > 0 and < 100_000
            ? minutes
            : throw new EosException(Errno.Invalid, $"the minutes must be a positive number, but are '{text}'");
}
