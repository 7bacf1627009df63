using System.Text.Json;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>An entry of <see cref="CernEos"/>.</summary>
/// <param name="Data">The contents, or null for a directory.</param>
internal sealed record CernEntry(ulong Id, string? Data, Dictionary<string, string> Xattr)
{
    public uint Uid { get; set; } = 1000;

    public uint Gid { get; set; } = 100;

    public uint Mode { get; set; } = Modes.Parse(Data is null ? "2755" : "644");

    public long Mtime { get; set; } = 1_700_000_000;

    public string? Target { get; set; }

    /// <summary>The number of further empty files in a directory.</summary>
    public int Generated { get; set; }

    /// <summary>Whether the entry is listed, but missing for all other requests.</summary>
    public bool Vanishes { get; set; }

    /// <summary>Whether the entry exists, but is missing from listings.</summary>
    public bool IsUnlisted { get; set; }
}

/// <summary>A server on loopback that answers as the source code of CERN's EOS does. See <c>cern_eos.py</c>.</summary>
internal sealed class CernEos : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private System.Diagnostics.Process _process = null!;
    private string? _port;
    private ulong _lastId;

    public Dictionary<string, CernEntry> Entries { get; } = [];

    /// <summary>The attributes of each space.</summary>
    public Dictionary<string, Dictionary<string, string>> Spaces { get; } = [];

    /// <summary>The output of <c>quota ls -m</c>.</summary>
    public string Quotas { get; set; } = "";

    /// <summary>A map that gives the users 1000 to 1002 and the group 100 other ids.</summary>
    public string Map => _folder.Of("ids.map");

    public static async Task<CernEos> StartAsync()
    {
        var server = new CernEos();
        await File.WriteAllTextAsync(server.Map, "user 1000 2001\nuser 1001 2002\nuser 1002 2003\ngroup 100 3000\n");
        var script = RepositoryFile.Path("Eos.Tests/Support/Protocols/cern_eos.py");
        server._process = Child.Start("python3", [script, server._folder.Of("state")], []);
        server._process.BeginErrorReadLine();
        server._port = await server._process.StandardOutput.ReadLineAsync();
        Assert.NotNull(server._port);
        return server;
    }

    /// <param name="attributes">The attributes, each as <c>key=value</c>.</param>
    public CernEntry Add(string path, string? data, params string[] attributes) =>
        Entries[path] = new(
            ++_lastId,
            data,
            attributes.Select(one => one.Split('=', 2)).ToDictionary(one => one[0], one => one[1])
        );

    /// <summary>Adds an empty record without owner, mode or time, as <c>mgm/FuseServer/Server.cc</c> does.</summary>
    public void AddHardLink(string path, CernEntry file)
    {
        var link = Add(path, "", $"sys.eos.mdino={file.Id | (1ul << 63)}");
        (link.Uid, link.Gid, link.Mode, link.Mtime) = (0, 0, 0, 0);
        file.Xattr["sys.eos.nlink"] = "1";
    }

    public void Remove(string tree)
    {
        foreach (var path in Entries.Keys.Where(path => $"{path}/".StartsWith($"{tree}/", StringComparison.Ordinal)))
            Entries.Remove(path);
    }

    /// <summary>Makes the current entries visible to new clients, and returns the URL of a path.</summary>
    public async Task<string> PublishAsync(string path)
    {
        var state = new
        {
            Entries,
            Spaces,
            Quotas,
        };
        await File.WriteAllTextAsync(_folder.Of("state"), JsonSerializer.Serialize(state, JsonSerializerOptions.Web));
        return $"root://127.0.0.1:{_port}/{path}";
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _folder.Dispose();
    }
}
