using System.Text.RegularExpressions;
using Eos.Tests.Support;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Eos.Tests.Architecture;

public sealed class SuiteTests
{
    private static readonly List<(string Class, (string Suite, string Prefix) Row)> AllTests =
    [
        .. from type in typeof(SuiteTests).Assembly.GetExportedTypes()
        where !type.IsAbstract || type.IsSealed
        from method in type.GetMethods()
        where method.IsDefined(typeof(FactAttribute), inherit: true)
        select (type.FullName!, Suites.RowOf(type.FullName!, method.Name)),
    ];

    [Fact]
    public async Task The_CI_gate_and_the_listed_suites_together_cover_all_tests()
    {
        var gate = await File.ReadAllTextAsync(RepositoryFile.Path(".ci/run"));
        var listed = await Child.RunAsync("bash", [RepositoryFile.Path("eos"), "test", "--suite"]);

        Assert.Matches(@"(?m)^stage .* \./eos test$", gate);
        Assert.Matches($@"(?m)^stage .* \./eos test --suite {Suites.Smoke}$", gate);
        Assert.Equal(0, listed.Code);
        string[] run = [Suites.Quick, Suites.Smoke, .. listed.Output.TrimEnd().Split('\n')];
        Assert.Equal(run.Order(), AllTests.Select(test => test.Row.Suite).Distinct().Order());
    }

    [Fact]
    public void Every_row_of_the_suite_table_matches_a_test() =>
        Assert.Empty(Suites.Rows.Except(AllTests.Select(test => test.Row)));

    [Fact]
    public void No_prefix_is_listed_twice() => Assert.Distinct(Suites.Rows.Select(row => row.Prefix));

    [Fact]
    public void No_quick_test_starts_nodes_as_processes() =>
        Assert.DoesNotContain(AllTests, test => test.Row.Suite == Suites.Quick && Suites.StartsProcesses(test.Class));

    [Fact]
    public void The_manual_describes_every_suite()
    {
        var page = File.ReadAllText(RepositoryFile.Path("docs/internals/testing.md"));
        var described = Regex.Matches(page, @"(?m)^\| `([a-z]+)` \|").Select(row => row.Groups[1].Value);

        Assert.Equal(Suites.Rows.Select(row => row.Suite).Append(Suites.Quick).Distinct().Order(), described.Order());
    }

    [Theory]
    [InlineData(nameof(SkippedTests.NeedsProgram), false, false)]
    [InlineData(nameof(SkippedTests.NeedsProgram), true, true)]
    [InlineData(nameof(SkippedTests.NeedsProcessor), true, false)]
    public async Task A_strict_run_fails_a_test_that_is_skipped_for_a_missing_program(
        string method,
        bool isStrict,
        bool fails
    )
    {
        var assembly = Reflector.Wrap(typeof(SuiteTests).Assembly);
        var sink = new NullMessageSink();
        var collection = new TestCollection(new TestAssembly(assembly), null, "skipped");
        var testClass = new TestClass(collection, Reflector.Wrap(typeof(SkippedTests)));
        var testMethod = new TestMethod(testClass, testClass.Class.GetMethod(method, false));
        using var found = new XunitTestCase(sink, TestMethodDisplay.Method, TestMethodDisplayOptions.None, testMethod);
        using var discoverer = new SuiteDiscoverer(assembly, new NoSources(), sink, isStrict);
        using var bus = new SynchronousMessageBus(sink, stopOnFail: false);
        using var cancel = new CancellationTokenSource();

        var test = (IXunitTestCase)discoverer.Prepare(found);
        var summary = await test.RunAsync(sink, bus, [], new ExceptionAggregator(), cancel);

        Assert.Equal(fails ? (1, 0) : (0, 1), (summary.Failed, summary.Skipped));
        Assert.Equal([Suites.Quick], test.Traits[Suites.Trait]);
    }

#pragma warning disable xUnit1000 // private, so that xUnit does not discover them
    private sealed class SkippedTests
#pragma warning restore xUnit1000
    {
        [Fact(Skip = "needs a program")]
        public void NeedsProgram() => Assert.Fail("ran");

        [Fact(Skip = SuiteDiscoverer.Unsupported + "another processor")]
        public void NeedsProcessor() => Assert.Fail("ran");
    }

    private sealed class NoSources : Xunit.LongLivedMarshalByRefObject, ISourceInformationProvider
    {
        public ISourceInformation GetSourceInformation(ITestCase testCase) => new SourceInformation();

        public void Dispose() { }
    }
}
