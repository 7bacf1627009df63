using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class HealthAfterStartTests
{
    [Fact]
    public async Task Health_is_OK_right_after_startup_only_if_the_disk_still_has_its_files()
    {
        await using var node = await EosProcess.StartedAsync();
        await File.WriteAllBytesAsync(node.Scratch("f"), HttpFiles.Bytes(1, 1_100_000));
        (await node.CliAsync("cp", node.Scratch("f"), "/eos/dev/f")).MustBe(Errno.None, "");
        await node.StopAsync();
        await node.StartAsync();
        (await node.CliAsync("health")).MustBe(Errno.None, "health: OK");

        await node.StopAsync();
        Directory.Delete(Path.Combine(node.Data, "fst/1/00000000"), recursive: true);
        await node.StartAsync();

        await Eventually.Stays(
            async () => !(await node.CliAsync("health")).Output.StartsWith("health: OK", StringComparison.Ordinal),
            TimeSpan.FromSeconds(2),
            "health is OK without the only copy"
        );
        await Eventually.Is(
            () => node.CliAsync("health"),
            health => health.Output.Contains("1 file is lost"),
            "it is lost"
        );
    }
}
