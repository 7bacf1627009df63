using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests joining a disk-only node and the first node's automatic tasks, beyond the manual.</summary>
public sealed class JoiningTests : IAsyncLifetime
{
    private readonly Machine _first = new("host1");
    private readonly Machine _store = new("host2");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _first.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task A_disk_only_node_joins_and_recognizes_its_disks_at_any_mount_point()
    {
        await SucceedsAsync(_first, "server", "--init", "--host", "host1", "--set", "eos.instance=site");
        await _first.StartAsync();
        var token = (await SucceedsAsync(_first, "node", "token")).Trim();
        var forged = token[..^4] + (token.EndsWith("AAAA", StringComparison.Ordinal) ? "BBBB" : "AAAA");
        Directory.CreateDirectory(_store.Of("/data1"));
        Directory.CreateDirectory(_store.Of("/data2"));
        string[] join =
        [
            "server",
            "--init",
            "--host",
            "host2",
            "--roles",
            "fst",
            "--disk",
            "/data1",
            "--disk",
            "/data2",
            "--join",
        ];
        Assert.Equal(127, (await _store.EosAsync([.. join, forged])).Code);
        await SucceedsAsync(_store, [.. join, token]);
        await SucceedsAsync(_store, [.. join, token]);
        await _store.StartAsync();
        await using var line = _first.CommandLine();
        await UntilAsync(line, "fs ls -m", text => text.Split("stat.active=online").Length == 4);
        Assert.Single((await line.RunAsync(["qdb", "ls", "-m"])).Output.TrimEnd().Split('\n'));
        Assert.Equal(0, (await line.RunAsync(["cp", "-", "/eos/site/f"], "twice")).Code);
        Assert.Contains(
            "nrep=2",
            (await line.RunAsync(["fileinfo", "-m", "/eos/site/f"])).Output,
            StringComparison.Ordinal
        );

        await _store.StopAsync();
        Directory.Move(_store.Of("/data1"), _store.Of("/away"));
        Directory.Move(_store.Of("/data2"), _store.Of("/data1"));
        Directory.CreateDirectory(_store.Of("/data2"));
        await _store.StartAsync();
        await UntilAsync(line, "fs ls -m 3", text =>
            text.Contains($"path={_store.Of("/data1")} ") && text.Contains("=online")
        );
        Assert.Empty(Directory.GetFileSystemEntries(_store.Of("/data2")));

        Assert.Equal(0, (await line.RunAsync(["fs", "add", "host2", _store.Of("/away")])).Code);
        await UntilAsync(line, "fs ls -m 2", text =>
            text.Contains($"path={_store.Of("/away")} ") && text.Contains("=online")
        );
        Directory.Delete(_store.Of("/data2"));
        Directory.Move(_store.Of("/data1"), _store.Of("/data2")); // Back to its recorded path, where it is offline.
        Assert.Equal(0, (await line.RunAsync(["fs", "add", "host2", _store.Of("/data2")])).Code);
        await UntilAsync(line, "fs ls -m 3", text =>
            text.Contains($"path={_store.Of("/data2")} ") && text.Contains("=online")
        );
        Directory.CreateDirectory(_store.Of("/foreign"));
        await File.WriteAllTextAsync(_store.Of("/foreign/.eosfsid"), "9\n");
        await File.WriteAllTextAsync(_store.Of("/foreign/.eosfsuuid"), "of-another\n");
        Assert.Contains("another instance", (await line.RunAsync(["fs", "add", "host2", _store.Of("/foreign")])).Error);
        Assert.Equal(2, (await line.RunAsync(["fs", "add", "host7", _store.Of("/new")])).Code);
        Assert.Equal(22, (await line.RunAsync(["fs", "add", "127.0.0.1", _store.Of("/new")])).Code);
    }

    [Fact]
    public async Task Backups_run_on_schedule_the_newest_are_kept_and_damage_and_failures_are_reported()
    {
        var folder = _first.Of("/backup");
        Directory.CreateDirectory(Path.Combine(folder, "host1-notes"));
        await File.AppendAllTextAsync(
            _first.Of("/etc/eos/eos.conf"),
            $"eos.backup {{ folder = \"{folder}\", interval = 1s, keep = 2 }}\neos.node.token-ttl = 1s\n"
        );
        await SucceedsAsync(_first, "server", "--init", "--host", "host1");
        await _first.StartAsync();
        await using var line = _first.CommandLine();
        var token = (await line.RunAsync(["node", "token"])).Output.Trim();

        var seen = new HashSet<string>();
        await Eventually.True(
            () =>
            {
                seen.UnionWith(Directory.GetDirectories(folder, "host1-2*"));
                return seen.Count >= 4;
            },
            "four backups"
        );
        await Eventually.True(() => Directory.GetDirectories(folder, "host1-2*").Length == 2, "two are kept");
        Assert.True(Directory.Exists(Path.Combine(folder, "host1-notes")));
        Assert.Equal(127, (await _store.EosAsync("server", "--init", "--host", "host2", "--join", token)).Code);

        var other = _first.Of("/other");
        Assert.Equal(0, (await line.RunAsync(["backup", "--folder", other])).Code);
        Assert.Equal(0, (await line.RunAsync(["backup", "verify", "--folder", other])).Code);
        var state = Path.Combine(Assert.Single(Directory.GetDirectories(other)), "state.db");
        var bytes = await File.ReadAllBytesAsync(state);
        while (bytes.AsSpan().IndexOf("roster.format"u8) is >= 0 and var at)
            bytes[at] ^= 1; // Includes unused parts of pages.
        await File.WriteAllBytesAsync(state, bytes);
        var damaged = await line.RunAsync(["backup", "verify", "--folder", other]);
        Assert.Equal(5, damaged.Code);
        Assert.Contains($"{state} is damaged", damaged.Error, StringComparison.Ordinal);

        await Eventually.True(() => TryBlock(folder), "the folder is a file");
        await UntilAsync(line, "health", text => text.Contains("WARNING: the last metadata backup on host1 failed"));
        File.Delete(folder);
        await UntilAsync(line, "health", text =>
            !text.Contains(" failed") && text.Contains("the last good metadata backup is")
        );
    }

    /// <summary>Tries to replace the directory with a file; the node may recreate it at any moment.</summary>
    private static bool TryBlock(string folder)
    {
        try
        {
            Directory.Move(folder, $"{folder}.{Guid.NewGuid():n}");
            File.WriteAllText(folder, "");
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static Task UntilAsync(CommandLineInProcess line, string command, Func<string, bool> isSo) =>
        Eventually.Is(async () => (await line.RunAsync(command.Split(' '))).Output, isSo, command);

    private static async Task<string> SucceedsAsync(Machine machine, params string[] args)
    {
        var (code, output, error) = await machine.EosAsync(args);
        Assert.True(code == 0, $"{string.Join(' ', args)}: {code}\n{error}");
        return output;
    }
}
