using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the requirement of encryption across joins and restores, on declared folders.</summary>
public sealed class EncryptedInstanceTests : IAsyncLifetime
{
    private readonly Machine _first = new("host1");
    private readonly Machine _second = new("host2");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [UnencryptedTempFact]
    public async Task Only_encrypted_nodes_join_and_a_restore_keeps_the_requirement()
    {
        Declare(_first, "/var/lib/eos", "/backup");
        await MustAsync(_first, "server --init --host host1");
        await _first.StartAsync();
        await MustAsync(_first, "backup --folder /backup");
        await MustAsync(_first, "encryption require");

        Directory.CreateDirectory(_second.Of("/data1"));
        var join =
            $"server --init --host host2 --roles fst --disk /data1 --join {await MustAsync(_first, "node token")}";
        (await RunAsync(_second, join)).MustBe(Errno.NotPermitted, "var/lib/eos is not encrypted");
        Declare(_second, "/var/lib/eos");
        (await RunAsync(_second, join)).MustBe(Errno.NotPermitted, "data1 is not encrypted");
        Assert.False(File.Exists(_second.Of("/var/lib/eos/keytab")));
        Declare(_second, "/var/lib/eos", "/data1");
        await MustAsync(_second, join);
        await _second.StartAsync();
        await UntilAsync("encryption is required; 4 of 4");

        await _second.StopAsync();
        Declare(_second, "/data1");
        (await RunAsync(_second, "server --check --data /var/lib/eos")).MustBe(Errno.Invalid, "is not encrypted");

        await _first.StopAsync();
        var backup = Directory.GetDirectories(_first.Of("/backup")).Single();
        await MustAsync(_first, $"restore {backup} --data /var/lib/eos --cluster restored");
        await _first.StartAsync();
        await UntilAsync("encryption is required");
    }

    private static void Declare(Machine machine, params string[] paths)
    {
        var folders = paths.Select(path => $"\"{Directory.CreateDirectory(machine.Of(path)).FullName}\"");
        File.AppendAllText(
            machine.Of("/etc/eos/eos.conf"),
            $"eos.node.encrypted-paths = [{string.Join(',', folders)}]\n"
        );
    }

    private Task<string> UntilAsync(string status) =>
        Eventually.Is(() => MustAsync(_first, "encryption status"), text => text.StartsWith(status), status);

    private static async Task<string> MustAsync(Machine machine, string line) =>
        (await RunAsync(machine, line)).MustBe(Errno.None, "").Output.Trim();

    private static Task<Outcome> RunAsync(Machine machine, string line) => machine.EosAsync(line.Split(' '));

    private sealed class UnencryptedTempFactAttribute : FactAttribute
    {
        public UnencryptedTempFactAttribute() =>
            Skip =
                Fst.EncryptionProbe.Verify(Path.GetTempPath()) == Api.EncryptionKind.None
                    ? null
                    : $"{SuiteDiscoverer.Unsupported}the folder for temporary files is encrypted";
    }
}
