using System.Diagnostics;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class EmbeddedSignalTests
{
    [Fact]
    public async Task An_embedded_node_leaves_SIGTERM_handling_to_the_host_program()
    {
        using var folder = new TemporaryFolder();
        var start = new ProcessStartInfo(
            "dotnet",
            [typeof(Application).Assembly.Location, "embedded", folder.Of("data")]
        )
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var program = Process.Start(start)!;
        try
        {
            Assert.Equal("serves", await program.StandardOutput.ReadLineAsync());

            await Child.RunAsync("kill", ["-TERM", $"{program.Id}"], []);

            await program.WaitForExitAsync().WaitAsync(Eventually.Timeout);
            Assert.Equal(128 + 15, program.ExitCode);
        }
        finally
        {
            program.Kill();
        }
    }
}
