using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A fixture with one TLS node that acts as host1, and a shell that runs the guides' examples on it.</summary>
public sealed partial class GuideNode : IAsyncLifetime
{
    /// <summary>The contents of the user's file notes.txt.</summary>
    public const string Notes = "my notes\n";

    /// <summary>Variables persist between scripts. Only commands under sudo find the node's socket and key.</summary>
    private const string Prelude = """
        set -aeo pipefail; cd; touch variables; . ./variables; trap 'export -p > ~/variables' EXIT
        eos() { dotnet "$PROGRAM" "$@"; }
        sudo() { EOS_DATA=$NODE_DATA "$@"; }
        """;

    private static readonly (int Port, string StatusKey)[] Ports =
    [
        (8000, "http"),
        (8444, "davs"),
        (8445, "s3s"),
        (1094, "root"),
    ];

    private readonly Machine _machine = new("host1");

    /// <summary>Maps the examples' users and groups to accounts that exist on every Debian system.</summary>
    private readonly Dictionary<string, string> _placeholders = new()
    {
        ["ann"] = "mail",
        ["physics"] = "mail",
        ["bob"] = "news",
    };

    public async Task InitializeAsync()
    {
        foreach (var path in (string[])["/etc/eos", "/srv/old", "/mnt/eos", "/backup/eos"])
            _placeholders[path] = _machine.Of(path);
        Directory.CreateDirectory(_machine.Of("/data1/eos"));
        await WriteCertificatesAsync();
        await File.WriteAllTextAsync(Home("notes.txt"), Notes);
        var tlsPort = FreePort.Take(1)[0];
        _placeholders["host1:8443"] = $"127.0.0.1:{tlsPort}";
        await File.AppendAllTextAsync(
            _machine.Of("/etc/eos/eos.conf"),
            $"eos.http.ssl.port = {tlsPort}\n"
                + "eos { dav.port = 0, dav.ssl-port = 0, s3.port = 0, s3.ssl-port = 0 }\n"
        );
        var init = await _machine.EosAsync("server", "--init", "--host", "host1", "--disk", "/data1/eos");
        init.MustBe(Kernel.Errno.None, "");
        await FollowAsync(Guide.ConnectClients, "Enable TLS");
        await FollowAsync(Guide.Install, "Create a directory for each user");
    }

    public async Task DisposeAsync()
    {
        await TryAsync("fusermount3 -uz ~/eos || true; fusermount3 -uz /mnt/eos");
        await _machine.DisposeAsync();
    }

    /// <summary>Sets a placeholder for later examples to the text that a pattern matches in earlier output.</summary>
    internal void Capture(string placeholder, string output, string pattern)
    {
        Assert.Matches(pattern, output);
        _placeholders[placeholder] = Regex.Match(output, pattern).Value;
    }

    /// <summary>Runs all examples under a heading, each of which must succeed, and returns their output.</summary>
    internal async Task<string> FollowAsync(string page, string heading)
    {
        var output = "";
        foreach (var line in Guide.Section(page, heading))
        {
            if (line == "sudo systemctl restart eos")
                await RestartAsync();
            else
                output += await RunAsync(line.Replace("install -o eos", "install"));
        }
        return output;
    }

    internal async Task<string> RunAsync(string script)
    {
        var outcome = await TryAsync(script);
        Assert.True(outcome.Code == 0, $"{script}\n{outcome}\n{_machine.Log}");
        return outcome.Output;
    }

    internal Task<Outcome> TryAsync(string script)
    {
        var local = Placeholder().Replace(script, name => _placeholders.GetValueOrDefault(name.Value, name.Value));
        Assert.DoesNotContain("host1:", local, StringComparison.Ordinal);
        return Child.RunAsync("/bin/bash", ["-c", $"{Prelude}\n{local}"], Variables);
    }

    private IEnumerable<(string, string?)> Variables =>
        [
            .. from name in Environment.GetEnvironmentVariables().Keys.Cast<string>()
            where ClientVariable().IsMatch(name)
            select (name, (string?)null),
            ("HOME", Home("")),
            ("PROGRAM", Child.PathOf("eos.dll")),
            ("NODE_DATA", _machine.Of("/var/lib/eos")),
            ("EOS_TIMEOUT", "60"),
            ("SSL_CERT_FILE", Home("ca.pem")),
            ("CURL_CA_BUNDLE", Home("ca.pem")),
            ("AWS_CA_BUNDLE", Home("ca.pem")),
            ("X509_CERT_DIR", Home("authorities")),
            ("AWS_EC2_METADATA_DISABLED", "true"),
            ("no_proxy", "*"),
        ];

    private string Home(string name) => _machine.Of($"/home/{name}");

    private async Task RestartAsync()
    {
        await _machine.StopAsync();
        await _machine.StartAsync();
        var status = NodeStatus.Read(_machine.Of("/var/lib/eos/node.status"))!;
        foreach (var (port, key) in Ports)
            _placeholders[$"host1:{port}"] = status.Values[key];
    }

    private async Task WriteCertificatesAsync()
    {
        var authority = new GridAuthority(Home("authorities"));
        var server = authority.Sign("localhost");
        await File.WriteAllTextAsync(Home("ca.pem"), authority.Own.Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Home("host1.crt"), server.Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Home("host1.key"), server.Key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Matches an endpoint, a local directory, or a name outside of paths and shell variables.</summary>
    [GeneratedRegex(@"host1:\d+|/(etc|srv|mnt|backup)/\w+|(?<![/$])\b(?![A-Z_]+=)\w+")]
    private static partial Regex Placeholder();

    [GeneratedRegex("^(EOS|AWS_|XDG_|X509_|BEARER_)|_proxy$", RegexOptions.IgnoreCase)]
    private static partial Regex ClientVariable();
}
