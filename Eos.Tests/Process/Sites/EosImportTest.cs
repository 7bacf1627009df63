using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Base class for tests that import a tree from a stand-in for CERN's EOS.</summary>
public abstract class EosImportTest(OneNode one) : IAsyncLifetime
{
    protected const string Old = "/eos/old/lab";

    private protected const Errno Differs = (Errno)1;

    protected static string[] Checking { get; } = ["--checksum", "--dry-run", "--exit-code"];

    protected string New { get; } = $"/eos/dev/t{Guid.NewGuid():n}";

    private protected EosProcess Node => one.Node;

    private protected CernEos Source { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Source = await CernEos.StartAsync();
        Source.Add(Old, null);
    }

    public async Task DisposeAsync() => await Source.DisposeAsync();

    private protected Task<Outcome> ImportAsync(params string[] options) => ImportBelowAsync("", options);

    private protected async Task<Outcome> ImportBelowAsync(string path, string[] options) =>
        await Node.ProgramAsync([
            "sync",
            await Source.PublishAsync(Old + path),
            New + path,
            "--all",
            "--map",
            Source.Map,
            .. options,
        ]);

    protected async Task<string> MustAsync(params string[] args) =>
        (await Node.CliAsync(args)).MustBe(Errno.None, "").Output;

    /// <summary>Returns the contents of a file of the copy, or null if the user cannot read it.</summary>
    protected async Task<string?> ReadAsync(string path, uint uid = 0) =>
        await Node.ProgramAsync("-r", $"{uid}", $"{uid}", "cat", New + path) is { Code: 0 } read ? read.Output : null;

    protected async Task<string[]> ListAsync(string path = "") =>
        (await MustAsync("ls", New + path)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Writes a file into the copy, as a user does after the switch.</summary>
    protected async Task WriteAsync(string path, string text)
    {
        var local = Node.Scratch($"{Guid.NewGuid():n}");
        await File.WriteAllTextAsync(local, text);
        await MustAsync("cp", local, New + path);
    }
}
