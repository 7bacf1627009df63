using System.Text.RegularExpressions;
using Eos.Tests.Support;
using PuppeteerSharp;

namespace Eos.Tests.Processes;

/// <summary>A fixture with one node of the first-day instance, and a shell in which Ann runs the guides.</summary>
public sealed partial class GuideNode : IAsyncLifetime
{
    /// <summary>The contents of the user's file notes.txt.</summary>
    public const string Notes = "my notes\n";

    /// <summary>Variables persist between scripts. Only commands under sudo find the node's socket and key.</summary>
    private const string Prelude = """
        set -aeo pipefail; cd; touch variables; . ./variables; trap 'export -p > ~/variables' EXIT
        eos() { dotnet "$PROGRAM" "$@"; }
        sudo() { [ "$1" != -E ] || shift; EOS_DATA=$NODE_DATA XDG_CONFIG_HOME=$NODE_DATA "$@"; }
        """;

    private static readonly (int Port, string StatusKey)[] Ports = [(8444, "davs"), (8445, "s3s"), (1094, "root")];

    private readonly Machine _machine = new("host1");

    private readonly Dictionary<string, string> _placeholders = [];
    private readonly Lazy<Task<IBrowser>> _browser = new(() => Chromium.StartAsync(acceptsAnyCertificate: true));

    internal string Log => _machine.Log;

    public async Task InitializeAsync()
    {
        foreach (var path in (string[])["/etc/eos", "/srv/old", "/backup/eos"])
            _placeholders[path] = _machine.Of(path);
        Directory.CreateDirectory(_machine.Of("/srv/eos"));
        Directory.CreateDirectory(Home(""));
        await File.WriteAllTextAsync(Home("notes.txt"), Notes);

        // Ann stands for a user on another machine, so she must not get the plain ports of loopback.
        await File.AppendAllTextAsync(_machine.Of("/etc/eos/eos.conf"), "eos.http.ssl.automatic = on\n");
        (await _machine.EosAsync(Guide.FirstNodeArguments)).MustBe(Kernel.Errno.None, "");
        await RestartAsync();
        Capture("LINK", await RunAsync(string.Join('\n', Guide.FirstDayCommands)), @"(?<=\bann )https://\S+");
        await RunAsync("echo 'the password of Ann' | eos login 'LINK'");
    }

    public async Task DisposeAsync()
    {
        if (_browser is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await _browser.Value).DisposeAsync();
        await TryAsync("fusermount3 -uz ~/eos");
        await _machine.DisposeAsync();
    }

    /// <summary>Sets a placeholder for later examples to the text that a pattern matches in earlier output.</summary>
    internal void Capture(string placeholder, string output, string pattern)
    {
        Assert.Matches(pattern, output);
        _placeholders[placeholder] = Regex.Match(output, pattern).Value;
    }

    /// <summary>Runs all examples under a heading, each of which must succeed, and returns their output.</summary>
    /// <param name="user">A user who has logged in with <see cref="LogInAsync"/>, or null for Ann.</param>
    internal async Task<string> FollowAsync(string page, string heading, string? user = null)
    {
        var output = "";
        foreach (var line in Guide.Section(page, heading))
        {
            if (line == "sudo systemctl restart eos")
                await RestartAsync();
            else
                output += await RunAsync(user is null ? line : As(user, line));
        }
        return output;
    }

    /// <summary>Accepts a new invitation of a user, and stores the login apart from Ann's.</summary>
    internal Task LogInAsync(string user, string password) =>
        RunAsync($"link=$(sudo eos user invite {user}); {As(user, $"echo '{password}' | eos login \"$link\"")}");

    /// <summary>Opens a tab with its own cookies in the shared browser.</summary>
    internal async Task<BrowserTab> OpenAsync(string url) => await BrowserTab.OpenAsync(await _browser.Value, url);

    /// <summary>Accepts a new invitation of a user in a browser tab, which then shows the user's home.</summary>
    internal async Task<BrowserTab> AcceptInvitationAsync(string user, string password)
    {
        var tab = await OpenAsync((await RunAsync($"sudo eos user invite {user}")).Trim());
        await tab.SeesAsync($"Accept the invitation for {user}");
        await tab.Page.TypeAsync("[name=password]", password);
        await tab.Page.TypeAsync("[name=repeated]", $"{password}\n");
        await tab.SeesAsync("Home", ".trail");
        return tab;
    }

    /// <summary>Logs Ann in at the bare address of the node, as the guide does.</summary>
    /// <param name="page">The address of a page in her home to open instead.</param>
    internal async Task<BrowserTab> OpenConsoleAsync(string? page = null)
    {
        var tab = await OpenAsync($"https://{_placeholders["host1:8443"]}{(page is null ? "" : $"/console/#{page}")}");
        await tab.SeesAsync("Log in with password");
        await tab.Page.TypeAsync("[name=user]", "ann");
        await tab.Page.TypeAsync("[name=password]", "the password of Ann\n");
        await tab.SeesAsync("Home", ".trail");
        return tab;
    }

    /// <summary>Wraps a script so that it uses the login of another user.</summary>
    internal static string As(string user, string script) => $"(XDG_CONFIG_HOME=~/logins/{user}\n{script}\n)";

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
            ("AWS_EC2_METADATA_DISABLED", "true"),
            ("no_proxy", "*"),
        ];

    private string Home(string name) => _machine.Of($"/home/{name}");

    internal Task KillAsync() => _machine.KillAsync();

    internal async Task RestartAsync()
    {
        await _machine.StopAsync();
        await _machine.StartAsync();
        var status = NodeStatus.Read(_machine.Of("/var/lib/eos/node.status"))!;
        foreach (var (port, key) in Ports)
            _placeholders[$"host1:{port}"] = status.Values[key];
        _placeholders["host1:8443"] = $"{status.Values["davs"].Split(':')[0]}:{_machine.TlsPort}";
    }

    /// <summary>Matches an endpoint, a local directory, or a name outside of paths and shell variables.</summary>
    [GeneratedRegex(@"host1:\d+|/(etc|srv|backup)/\w+|(?<![/$])\b(?![A-Z_]+=)\w+")]
    private static partial Regex Placeholder();

    [GeneratedRegex("^(EOS|AWS_|XDG_|X509_|BEARER_|CURL_)|_proxy$", RegexOptions.IgnoreCase)]
    private static partial Regex ClientVariable();
}
