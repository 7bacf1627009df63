using System.Globalization;
using System.Runtime.CompilerServices;
using FsCheck;

namespace Eos.Tests.Support;

/// <summary>
/// The seeds of randomized tests, fixed so that runs are repeatable. <c>EOS_SEED</c> overrides them, to replay a
/// failure or to search for one.
/// </summary>
internal static class Seeds
{
    private const int Default = 1;

    /// <summary>Seeds that have found a bug, keyed by the test's file name.</summary>
    private static readonly ILookup<string, int> Regressions = File.ReadLines(
            RepositoryFile.Path("Eos.Tests/seeds.txt")
        )
        .Where(line => line.Length > 0 && !line.StartsWith('#'))
        .Select(line => line.Split(' '))
        .ToLookup(parts => parts[0], parts => int.Parse(parts[1], CultureInfo.InvariantCulture));

    private static readonly int? Requested = Environment.GetEnvironmentVariable("EOS_SEED") is { Length: > 0 } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : null;

    /// <summary>Checks a property with <c>count</c> consecutive seeds.</summary>
    public static void ForAll(int count, Action<Random> property, [CallerFilePath] string test = "") =>
        ForAll(count, Default, property, test);

    /// <summary>Checks a property with consecutive seeds, which by default start at <c>first</c>.</summary>
    public static void ForAll(int count, int first, Action<Random> property, [CallerFilePath] string test = "")
    {
        foreach (var seed in Range(count, first, test))
        {
            try
            {
                property(new Random(seed));
            }
            catch (Exception error)
            {
                throw Failed(seed, error);
            }
        }
    }

    /// <summary>Checks an FsCheck property, which derives all its cases from one seed.</summary>
    public static void Check(Property property, Config? config = null, [CallerFilePath] string test = "")
    {
        foreach (var seed in Range(1, Default, test))
        {
            try
            {
                var replay = new Replay(new Rnd((ulong)seed), null);
                FsCheck.Check.One((config ?? Config.QuickThrowOnFailure).WithReplay(replay), property);
            }
            catch (Exception error)
            {
                throw Failed(seed, error);
            }
        }
    }

    /// <summary>Runs a long test with one seed.</summary>
    public static Task RunAsync(Func<int, Task> run, [CallerFilePath] string test = "") => ForAllAsync(1, run, test);

    /// <summary>Runs an asynchronous test with <c>count</c> consecutive seeds.</summary>
    public static async Task ForAllAsync(int count, Func<int, Task> run, [CallerFilePath] string test = "")
    {
        foreach (var seed in Range(count, Default, test))
        {
            try
            {
                await run(seed);
            }
            catch (Exception error)
            {
                throw Failed(seed, error);
            }
        }
    }

    /// <summary>Returns the seeds for a test that reports a failing seed itself, as the rows of a theory do.</summary>
    public static IEnumerable<int> Range(int count, int first = Default, [CallerFilePath] string test = "") =>
        Requested is { } requested
            ? Enumerable.Range(requested, count)
            : Enumerable.Range(first, count).Union(Regressions[Path.GetFileNameWithoutExtension(test)]);

    private static InvalidOperationException Failed(int seed, Exception error) =>
        new($"replay with EOS_SEED={seed}: {error.Message}", error);
}
