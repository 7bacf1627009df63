using Xunit.Abstractions;
using Xunit.Sdk;

namespace Eos.Tests.Support;

/// <summary>Tags each test with its suite's trait.</summary>
/// <param name="isStrict">Whether a test that would be skipped fails instead.</param>
internal sealed class SuiteDiscoverer(
    IAssemblyInfo assembly,
    ISourceInformationProvider sources,
    IMessageSink diagnostics,
    bool isStrict
) : XunitTestFrameworkDiscoverer(assembly, sources, diagnostics)
{
    /// <summary>The prefix of skip reasons that installing software can't fix, such as a missing CPU feature.</summary>
    public const string Unsupported = "not supported here: ";

    /// <summary>Returns the test case to run in place of a discovered one.</summary>
    public ITestCase Prepare(ITestCase test)
    {
        if (isStrict && test.SkipReason is { } reason && !reason.StartsWith(Unsupported, StringComparison.Ordinal))
        {
            test = new ExecutionErrorTestCase(
                DiagnosticMessageSink,
                TestMethodDisplay.Method,
                TestMethodDisplayOptions.None,
                test.TestMethod,
                $"this run skips no test, but this one {reason}"
            );
        }

        var (suite, _) = Suites.RowOf(test.TestMethod.TestClass.Class.Name, test.TestMethod.Method.Name);
        test.Traits[Suites.Trait] = [suite];
        return test;
    }

    protected override bool FindTestsForMethod(
        ITestMethod method,
        bool includeSourceInformation,
        IMessageBus bus,
        ITestFrameworkDiscoveryOptions options
    ) => base.FindTestsForMethod(method, includeSourceInformation, new PreparingBus(this, bus), options);

    private sealed class PreparingBus(SuiteDiscoverer discoverer, IMessageBus inner) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message) =>
            inner.QueueMessage(
                message is ITestCaseDiscoveryMessage found
                    ? new TestCaseDiscoveryMessage(discoverer.Prepare(found.TestCase))
                    : message
            );

        // xUnit owns the inner bus.
        public void Dispose() { }
    }
}
