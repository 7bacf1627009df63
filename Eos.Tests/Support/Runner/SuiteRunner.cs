using Xunit.Abstractions;
using Xunit.Sdk;

namespace Eos.Tests.Support;

/// <summary>
/// Runs collections that start processes one at a time, including their fixtures, because several clusters on a small
/// machine would time out. Other collections run in parallel.
/// </summary>
internal sealed class SuiteRunner(
    ITestAssembly assembly,
    IEnumerable<IXunitTestCase> allTests,
    IMessageSink diagnostics,
    IMessageSink results,
    ITestFrameworkExecutionOptions options
) : XunitTestAssemblyRunner(assembly, allTests, diagnostics, results, options)
{
    private static readonly SemaphoreSlim ProcessLane = new(1);

    /// <summary>Whether a collection that starts processes is running, which blocks other such collections.</summary>
    public static bool IsProcessLaneTaken => ProcessLane.CurrentCount == 0;

    protected override async Task<RunSummary> RunTestCollectionAsync(
        IMessageBus bus,
        ITestCollection collection,
        IEnumerable<IXunitTestCase> tests,
        CancellationTokenSource cancel
    )
    {
        Task<RunSummary> Run() => base.RunTestCollectionAsync(bus, collection, tests, cancel);

        if (!tests.Any(test => Suites.StartsProcesses(test.TestMethod.TestClass.Class.Name)))
            return await Run();

        await ProcessLane.WaitAsync(cancel.Token);
        try
        {
            var isGate = tests.All(test => test.Traits[Suites.Trait].Contains(Suites.Smoke));
            return await (isGate ? GateNodes.CountDuringAsync(Run) : Run());
        }
        finally
        {
            ProcessLane.Release();
        }
    }
}
