using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("Eos.Tests.Support.SuiteFramework", "Eos.Tests")]

namespace Eos.Tests.Support;

/// <summary>Extends xUnit with <see cref="SuiteDiscoverer"/> and <see cref="SuiteRunner"/>.</summary>
public sealed class SuiteFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assembly) =>
        new SuiteDiscoverer(
            assembly,
            SourceInformationProvider,
            DiagnosticMessageSink,
            isStrict: Environment.GetEnvironmentVariable("EOS_TEST_STRICT") == "1"
        );

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assembly) =>
        new Executor(assembly, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName assembly, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(assembly, sources, diagnostics)
    {
        // xUnit declares this method as void, and detects the end of the run from the messages.
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> tests,
            IMessageSink results,
            ITestFrameworkExecutionOptions options
        )
        {
            using var runner = new SuiteRunner(TestAssembly, tests, DiagnosticMessageSink, results, options);
            await runner.RunAsync();
        }
    }
}
