using System.Globalization;
using Eos.Tests.Architecture;
using Eos.Tests.Support;
using Eos.Tests.Support.Naming;

namespace Eos.Tests.Simulation;

/// <summary>
/// Tests the checker itself. A call is written as <c>START-END CLIENT KIND PATH [ARGUMENT] [= OUTCOME [VALUE]]</c>, in
/// seconds. Every history begins with the folder <c>a</c> and its file <c>f</c>, which holds <c>old</c>.
/// </summary>
public sealed class NameCheckerTests
{
    private const string Prelude = "0-1 dav MakeFolder a; 1-2 dav Upload a/f old",
        BackUp = "10-11 dav Rename a/f a/bak; 12-13 dav Upload a/f new",
        MoveAside = "10-11 dav Rename a b; 12-13 dav MakeFolder a";

    [Theory]
    [InlineData("10-20 dav Upload a/f new; 11-12 dav Read a/f = Done new; 13-14 dav Read a/f = Done old")]
    [InlineData("5-20 mount Write a/f mine; " + BackUp + "; 21-22 dav Read a/bak = Done mine")]
    [InlineData("5-20 dav Upload a/g mine; " + MoveAside + "; 21-22 dav Read b/g = Done mine")]
    [InlineData("10-20 dav Rename a b; 15-16 dav Read b/f = Done old; 17-18 dav Read a/f = Done old")]
    [InlineData("10-20 mount Write a/f new; 11-12 dav Read a/f = Done; 21-22 dav Read a/f = Done new")]
    [InlineData("10-20 dav Upload a/f x; 10-20 s3 Upload a/f y; 21-22 dav Read a/f = Done x")]
    [InlineData("10-20 dav Upload a/f x; 10-20 s3 Upload a/f y; 21-22 dav Read a/f = Done y")]
    [InlineData("10-11 dav Remove a/f; 11.5-11.6 mount Stat a/f; 11.7-11.8 mount List a = Done f")]
    [InlineData("10-11 s3 Upload x/y/f new; 12-13 s3 Remove x/y/f; 14-15 dav List x = NotFound; 16-17 s3 List x")]
    [InlineData("10-11 s3 Remove a/missing; 12-13 dav MakeFolder a = Exists; 14-15 root RemoveFolder a = NotEmpty")]
    [InlineData("3-4 dav Upload a/g x; 10-20 dav RemoveTree a; 11-12 dav Remove a/f = NotFound; 13-14 dav Remove a/g")]
    [InlineData("10-11 dav Remove a/f = Unknown; 20-21 dav Read a/f = Done old")]
    [InlineData("10-11 dav Remove a/f = Unknown; 20-21 dav Read a/f = Done old; 30-31 dav Read a/f = NotFound")]
    public void A_history_that_keeps_the_rule_is_valid(string history) =>
        Assert.IsType<NameVerdict.Valid>(NameChecker.Check(Parse(history)));

    [Theory]
    [InlineData(BackUp + "; 14-20 mount Write a/f mine; 21-22 dav Read a/bak = Done mine")]
    [InlineData(BackUp + "; 14-20 mount Update a/f mine; 21-22 dav Read a/f = Done new")]
    [InlineData(BackUp + "; 14-20 mount Remove a/f; 21-22 dav Read a/bak = NotFound")]
    [InlineData(BackUp + "; 13.1-20 mount Read a/f = Done old")]
    [InlineData(MoveAside + "; 14-15 dav Upload a/g mine; 16-17 dav Read a/g = NotFound")]
    [InlineData(MoveAside + "; 14-15 dav MakeFolder a/x; 16-17 dav List b/x")]
    [InlineData(MoveAside + "; 14-15 s3 List a = Done f")]
    [InlineData("5-6 dav Upload a/g new; 10-20 mount Rename a/g a/f; 11-12 mount Read a/f = Denied")]
    [InlineData("5-6 dav Upload a/g new; 10-20 mount Rename a/g a/f; 11-12 mount Read a/f = NotFound")]
    [InlineData("10-11 s3 Remove a/f; 12-13 s3 Read a/f = Done old")]
    [InlineData("10-20 s3 Remove a/f; 11-12 s3 Upload a/g new; 13-14 s3 Read a/g = NotFound")]
    [InlineData("10-20 s3 Remove a/f; 11-12 s3 Upload a/g new; 13-14 s3 List a")]
    [InlineData("10-20 s3 Remove a/f; 11-12 s3 Upload a/g new = NotFound")]
    [InlineData("3-4 dav Remove a/f; 10-20 root RemoveFolder a; 10-21 dav Upload a/g lost")]
    [InlineData("10-11 dav Remove a/f; 12.5-13 mount Stat a/f")]
    [InlineData("10-11 dav Rename a b; 11.1-11.2 mount MakeFolder a = Exists")]
    [InlineData(
        "10-20 dav Upload a/f x; 10-20 s3 Upload a/f y; 21-22 s3 Read a/f = Done x; 23-24 s3 Read a/f = Done y"
    )]
    [InlineData("10-11 dav Upload a/f x = Unknown; 12-13 dav Upload a/f y; 14-15 dav Read a/f = Done old")]
    [InlineData("10-11 dav Upload a/g x = Unknown; 14-15 dav Read a/f = Done x")]
    [InlineData("20-21 dav Upload a/f x = Unknown; 14-15 dav Read a/f = Done x")]
    public void The_last_answer_of_a_history_that_breaks_the_rule_is_reported(string history)
    {
        var calls = Parse(history);

        Assert.Equal(new NameVerdict.Violated(calls[^1]), NameChecker.Check(calls));
        Assert.IsType<NameVerdict.Valid>(NameChecker.Check(calls[..^1]));
    }

    [Fact]
    public void A_search_that_is_cut_short_decides_nothing()
    {
        var uploads = Enumerable.Range(1, 6).Select(number => $"10-20 dav Upload a/f {number}");
        var calls = Parse($"{string.Join("; ", uploads)}; 21-22 dav Read a/f = Done old");

        Assert.IsType<NameVerdict.Undecided>(NameChecker.Check(calls, maxAttempts: 20));
        Assert.IsType<NameVerdict.Violated>(NameChecker.Check(calls));
    }

    [Fact]
    public void Random_histories_of_a_correct_file_system_are_valid() => Seeds.ForAll(2, random =>
        {
            var report = ModelSite.Run((ulong)random.Next(), ModelDefect.None);

            Assert.True(report is { HasPassed: true, Changes: > 200, UnknownCalls.Count: > 0 }, $"{report}");
        });

    [Theory]
    [InlineData(nameof(ModelDefect.CachesFolders))]
    [InlineData(nameof(ModelDefect.CachesFiles))]
    [InlineData(nameof(ModelDefect.LosesRemovals))]
    public void Random_histories_show_the_defect_of_a_file_system(string defect) =>
        Seeds.ForAll(1, random =>
            Assert.NotEmpty(ModelSite.Run((ulong)random.Next(), Enum.Parse<ModelDefect>(defect)).Violations)
        );

    [Fact]
    public void The_checker_uses_nothing_of_the_product()
    {
        const string folder = "Eos.Tests/Support/Naming/Checker";

        Assert.NotEmpty(SourceTree.Of(folder));
        Assert.Empty(SourceTree.Lines(new(@"\bEos\.(?!Tests\.Support\.Naming\b)"), folder));
    }

    private static List<NameCall> Parse(string history) => [.. $"{Prelude}; {history}".Split("; ").Select(ParseCall)];

    private static NameCall ParseCall(string line)
    {
        var sides = line.Split(" = ");
        var (call, result) = (sides[0].Split(' '), sides.ElementAtOrDefault(1)?.Split(' ') ?? ["Done"]);
        var times = call[0]
            .Split('-')
            .Select(time => TimeSpan.FromSeconds(double.Parse(time, CultureInfo.InvariantCulture)))
            .ToList();
        var (client, kind) = (call[1], Enum.Parse<CallKind>(call[2]));
        var answer = new CallResult(Enum.Parse<CallOutcome>(result[0]), result.ElementAtOrDefault(1) ?? "");
        return new(client, kind, call[3], call.ElementAtOrDefault(4) ?? "", times[0], times[1], answer)
        {
            IsKey = client == "s3",
            MakesFolders = client is "s3" or "root",
            MaxAge = TimeSpan.FromSeconds(client == "mount" && kind is CallKind.Stat or CallKind.List ? 1 : 0),
        };
    }
}
