using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

[CollectionDefinition(Name)]
public sealed class ThreeGuideNodesCollection : ICollectionFixture<ThreeGuideNodes>
{
    public const string Name = "three guide nodes";
}

/// <summary>The first-day instance with TLS on three nodes. Ann's shell and browser use the first one.</summary>
public sealed class ThreeGuideNodes : IAsyncLifetime
{
    private readonly Machine[] _others = [new("host2"), new("host3")];

    internal GuideNode First { get; } = new();

    /// <summary>The address of the second node's console.</summary>
    internal string SecondOrigin => $"https://127.0.0.1:{_others[0].TlsPort}";

    public async Task InitializeAsync()
    {
        await First.InitializeAsync();
        foreach (var machine in _others)
        {
            Directory.CreateDirectory(machine.Of("/srv/eos"));
            await File.AppendAllTextAsync(machine.Of("/etc/eos/eos.conf"), "eos.http.ssl.automatic = on\n");
            var token = Regex.Match(await First.RunAsync("sudo eos node token"), @"eosjoin:\S+").Value;
            var joined = await machine.EosAsync(
                "server",
                "--init",
                "--host",
                machine.Name,
                "--disk",
                "/srv/eos",
                "--join",
                token
            );
            joined.MustBe(Errno.None, "");
            await machine.StartAsync();
        }
    }

    public async Task DisposeAsync()
    {
        await First.DisposeAsync();
        foreach (var machine in _others)
            await machine.DisposeAsync();
    }
}
