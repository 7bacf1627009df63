using System.Diagnostics;
using Eos.Tests.Processes;
using Xunit.Sdk;

namespace Eos.Tests.Support.Chaos;

/// <summary>Implements <c>./eos chaos --soak</c>, which looks for leaks while the live data stays constant.</summary>
internal static class Soak
{
    private static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(20);

    /// <summary>Nodes keep replies for ten minutes, so they grow during the first third of this time.</summary>
    private static readonly TimeSpan MinJudgedTime = TimeSpan.FromMinutes(30);

    /// <summary>The figures that <c>soak.sh</c> prints for each node, and the growth that counts as noise.</summary>
    private static readonly (string Name, long Noise)[] Figures =
    [
        ("memory (KiB)", 16 << 10),
        ("descriptors", 10),
        ("threads", 5),
        ("database (KiB)", 512),
        ("data folder (KiB)", 4 << 10),
        ("disk (KiB)", 32 << 10),
    ];

    public static async Task<int> RunAsync(TimeSpan time)
    {
        if (new SiteFactAttribute("curl", "openssl", "xrdcp").Skip is { } lack)
        {
            Console.Error.WriteLine(lack);
            return 1;
        }

        var site = new SiteNetwork();
        try
        {
            var samples = await WorkAsync(site, time);
            if (time >= MinJudgedTime)
                return Judge(samples);

            Console.WriteLine($"no request has failed; to judge growth, run for {MinJudgedTime.TotalMinutes} minutes");
            return 0;
        }
        catch (XunitException e)
        {
            Console.WriteLine($"FAULT: {e.Message}");
            return 1;
        }
        finally
        {
            await site.DisposeAsync();
        }
    }

    /// <summary>Compares the medians of the middle and the last third of at least three values.</summary>
    public static (long Middle, long Last, bool Grows) TrendOf(long[] values, long noise)
    {
        var third = values.Length / 3;
        var middle = values.SkipLast(third).TakeLast(third).Order().ElementAt(third / 2);
        var last = values.TakeLast(third).Order().ElementAt(third / 2);
        return (middle, last, last - middle > Math.Max(noise, middle / 10));
    }

    private static async Task<List<long[]>> WorkAsync(SiteNetwork site, TimeSpan time)
    {
        await site.StartMachinesAsync();
        await CallAsync("configure");
        await site.SetUpInstanceAsync();
        await CallAsync("prepare");

        Console.WriteLine($"for each node: {string.Join(", ", Figures.Select(figure => figure.Name))}");
        var samples = new List<long[]>();
        var clock = Stopwatch.StartNew();
        using var pace = new PeriodicTimer(RoundInterval);
        while (clock.Elapsed < time)
        {
            await CallAsync($"work {samples.Count}");
            var nodes = (await CallAsync("measure")).Trim().Split('\n');
            Console.WriteLine($"{clock.Elapsed.TotalMinutes:0.0} min: {string.Join(" | ", nodes)}");
            samples.Add([.. nodes.SelectMany(node => node.Split(' ')).Select(long.Parse)]);
            await pace.WaitForNextTickAsync();
        }
        return samples;

        Task<string> CallAsync(string call) => site.RunAsync($". repository/Eos.Tests/Support/Site/soak.sh; {call}");
    }

    private static int Judge(List<long[]> samples)
    {
        var isLevel = true;
        foreach (var column in Enumerable.Range(0, samples[0].Length))
        {
            var host = column / Figures.Length + 1;
            var (name, noise) = Figures[column % Figures.Length];
            var (middle, last, grows) = TrendOf([.. samples.Select(sample => sample[column])], noise);
            Console.WriteLine($"host{host} {name}: {middle}, then {last}{(grows ? " GROWS" : "")}");
            isLevel &= !grows;
        }

        Console.WriteLine(isLevel ? "no request has failed, and all figures level off" : "FAULT: a figure grows");
        return isLevel ? 0 : 1;
    }
}
