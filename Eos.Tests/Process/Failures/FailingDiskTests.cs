using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Checks that when a sync fails, nothing that depends on it is acknowledged and incomplete files are removed.
/// </summary>
public sealed class FailingDiskTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();
    private SyncFaults _disk = null!;
    private NodeProcess _state = null!;

    public async Task InitializeAsync()
    {
        if (new CompilerFactAttribute().Skip is not null)
            return;
        _disk = await SyncFaults.CreateAsync();
        _state = NodeProcess.StartSelf("state", _disk.Environment, ["state-console", _folder.Path]);
        await _state.SendLine("set a 1");
        await ExpectLine("KEPT 1");
    }

    public async Task DisposeAsync()
    {
        if (_state is not null)
            await _state.DisposeAsync();
        _disk?.Dispose();
        _folder.Dispose();
    }

    [CompilerFact]
    public async Task A_snapshot_is_exported_only_after_its_state_is_synced_even_if_nothing_has_changed()
    {
        _disk.Fail(Errno.InputOutput, "state.db-wal");
        await _state.SendLine("export");
        await ExpectLine("DISK ");
        Assert.DoesNotContain(_state.OutputLines, line => line.StartsWith("PIECE", StringComparison.Ordinal));
        _disk.Heal();
        await ExpectLine("DISK works");
        await _state.SendLine("export");
        await ExpectLine("PIECE ");
        Assert.DoesNotContain(_state.OutputLines, line => line.StartsWith("FAILED", StringComparison.Ordinal));
    }

    [CompilerFact]
    public async Task A_snapshot_that_cannot_be_synced_fails_and_is_removed()
    {
        _disk.Fail(Errno.InputOutput, "state.db-export");
        await _state.SendLine("export");
        await ExpectLine("SNAPSHOTS ");
        Assert.DoesNotContain(_folder.Files(), file => file.Contains("-export", StringComparison.Ordinal));
        _disk.Heal();
        await _state.SendLine("export");
        await ExpectLine("PIECE ");
        await ExpectLine("SNAPSHOTS work");
    }

    [CompilerFact]
    public async Task A_received_snapshot_that_cannot_be_synced_is_not_installed()
    {
        await _state.SendLine("export");
        await ExpectLine("PIECE ");
        _disk.Fail(Errno.InputOutput, "other.db-new");
        await _state.SendLine("import");
        await ExpectLine("INSTALLED False");
        _disk.Heal();
        await _state.SendLine("import");
        await ExpectLine("INSTALLED True");
    }

    [CompilerFact]
    public async Task A_checkpoint_that_cannot_be_synced_fails_and_is_removed()
    {
        var backup = _folder.Of("backup");
        _disk.Fail(Errno.InputOutput, "/backup");
        await _state.SendLine($"checkpoint {backup}");
        Assert.Contains("backup", await ExpectLine("CHECKPOINT "), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(backup));
        _disk.Heal();
        await _state.SendLine($"checkpoint {backup}");
        Assert.Equal("CHECKPOINT done", await ExpectLine("CHECKPOINT "));
    }

    private Task<string> ExpectLine(string arg) =>
        _state.WaitForLine(line => line.StartsWith(arg, StringComparison.Ordinal), Timeout, arg);
}
