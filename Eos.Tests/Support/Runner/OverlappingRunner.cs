using Xunit.Abstractions;
using Xunit.Sdk;

namespace Eos.Tests.Support;

/// <summary>
/// Runs all tests of a class at the same time. It is for tests that wait for long timeouts and use little CPU. They
/// share their collection's fixtures, but each has its own class fixtures.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class OverlappingAttribute : Attribute;

/// <summary>Runs a collection whose classes may have the <see cref="OverlappingAttribute"/>.</summary>
internal sealed class OverlappingRunner(
    ITestCollection collection,
    IEnumerable<IXunitTestCase> allTests,
    IMessageSink diagnostics,
    IMessageBus bus,
    ITestCaseOrderer orderer,
    ExceptionAggregator errors,
    CancellationTokenSource cancel
) : XunitTestCollectionRunner(collection, allTests, diagnostics, bus, orderer, errors, cancel)
{
    public static bool Overlaps(ITestClass testClass) =>
        testClass.Class.GetCustomAttributes(typeof(OverlappingAttribute)).Any();

    protected override async Task<RunSummary> RunTestClassAsync(
        ITestClass testClass,
        IReflectionTypeInfo type,
        IEnumerable<IXunitTestCase> tests
    )
    {
        if (!Overlaps(testClass))
            return await base.RunTestClassAsync(testClass, type, tests);

        var total = new RunSummary();
        foreach (
            var summary in await Task.WhenAll(tests.Select(test => base.RunTestClassAsync(testClass, type, [test])))
        )
            total.Aggregate(summary);
        return total;
    }
}
