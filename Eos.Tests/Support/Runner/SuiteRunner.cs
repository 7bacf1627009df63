using Xunit.Abstractions;
using Xunit.Sdk;

namespace Eos.Tests.Support;

/// <summary>
/// Runs at most two collections that start processes at a time, including their fixtures, because more clusters on a
/// small machine would time out. They take turns in the order of <c>suites.txt</c>. Three other collections run at a
/// time, and more while cores are idle, because many of their tests wait for elections and timeouts.
/// </summary>
internal sealed class SuiteRunner : XunitTestAssemblyRunner
{
    private const int MinInProcess = 3;
    private const int MaxInProcess = 10;
    private const int MinPoolThreads = 32;
    private const double MinIdleCores = 0.25;

    private static readonly TimeSpan LoadInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Their tests keep all cores busy, or build into the same folders.</summary>
    private static readonly string[] SerialSuites = [Suites.Smoke, "release", "packages"];

    private static Lanes _lanes = new(1);

    private readonly Lanes _inProcess = new(MinInProcess);

    public SuiteRunner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> allTests,
        IMessageSink diagnostics,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    )
        : base(assembly, allTests, diagnostics, results, options)
    {
        // Nodes that are not precompiled need a whole core each while they start.
        var isOptimized = Environment.GetEnvironmentVariable("EOS_NODE") is not null;
        var isSerial = TestCases.Any(test => SerialSuites.Contains(RowOf(test).Suite));
        _lanes = new Lanes(isOptimized && !isSerial ? Math.Min(2, Environment.ProcessorCount) : 1);
    }

    /// <summary>Whether a collection that starts processes is running.</summary>
    public static bool IsProcessLaneTaken => _lanes.Taken > 0;

    protected override async Task<RunSummary> RunTestCollectionsAsync(IMessageBus bus, CancellationTokenSource cancel)
    {
        // A test that computes holds a thread of the pool, which actors need too.
        ThreadPool.SetMinThreads(Math.Max(MinPoolThreads, Environment.ProcessorCount), 1);

        var idle = new IdleCores();
        using var timer = new PeriodicTimer(LoadInterval);
        var running = base.RunTestCollectionsAsync(bus, cancel);
        while (await Task.WhenAny(running, timer.WaitForNextTickAsync().AsTask()) != running)
        {
            var change = idle.Measure() >= MinIdleCores ? 1 : -1;
            _inProcess.Resize(Math.Clamp(_inProcess.Taken + change, MinInProcess, MaxInProcess));
        }
        return await running;
    }

    protected override async Task<RunSummary> RunTestCollectionAsync(
        IMessageBus bus,
        ITestCollection collection,
        IEnumerable<IXunitTestCase> tests,
        CancellationTokenSource cancel
    )
    {
        Task<RunSummary> Run() =>
            tests.Any(test => OverlappingRunner.Overlaps(test.TestMethod.TestClass))
                ? new OverlappingRunner(
                    collection,
                    tests,
                    DiagnosticMessageSink,
                    bus,
                    TestCaseOrderer,
                    new(Aggregator),
                    cancel
                ).RunAsync()
                : base.RunTestCollectionAsync(bus, collection, tests, cancel);

        if (!tests.Any(test => Suites.StartsProcesses(test.TestMethod.TestClass.Class.Name)))
            return await _inProcess.RunAsync(TestOrder.RankOf(collection), Run);

        var rows = tests.Select(RowOf).ToHashSet();
        var rank = Suites.Rows.TakeWhile(row => !rows.Contains(row)).Count();
        var isGate = rows.All(row => row.Suite == Suites.Smoke);
        return await _lanes.RunAsync(rank, () => isGate ? GateNodes.CountDuringAsync(Run) : Run());
    }

    private static (string Suite, string Prefix) RowOf(IXunitTestCase test) =>
        Suites.RowOf(test.TestMethod.TestClass.Class.Name, test.TestMethod.Method.Name);
}
