using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Marks a test that needs third-party WebDAV clients.</summary>
public sealed class DavFactAttribute : FactAttribute
{
    public DavFactAttribute() =>
        Skip = Child.Missing(
            "needs the Debian packages litmus, rclone, davix, cadaver, curl and gfal2-plugin-http",
            "litmus",
            "rclone",
            "davix-ls",
            "cadaver",
            "gfal-copy",
            "curl",
            "script"
        );
}

/// <summary>
/// Runs litmus and real clients, with default settings, against three nodes, before and after one is killed. Clients
/// that cannot send a token log in with a password over TLS.
/// </summary>
public sealed class DavProgramsTests : IDisposable
{
    private const string Gfal = """
        echo grid > f; U=dav://$1/eos/dev/grid; export BEARER_TOKEN=$TOKEN
        gfal-copy -p -K adler32 f $U/in/f; gfal-rename $U/in/f $U/in/g; gfal-mkdir $U/empty
        gfal-stat $U/in/g | grep -q 'Size: 5'; [ "$(gfal-ls $U | xargs)" = "empty in" ]
        gfal-copy -r $U tree; cmp f tree/in/g; rm -r tree; gfal-rm -r $U
        """;

    private const string Davix = """
        davix-put -H "$AUTH" f dav://$1/eos/dev/f; davix-get -H "$AUTH" dav://$1/eos/dev/f | cmp - f
        """;

    /// <summary>cadaver accepts an unknown certificate only on a terminal.</summary>
    private const string Cadaver = """
        echo "machine ${1%:*} login games password $2" > .netrc
        printf '%s\n' y 'put README.md sent' 'move sent moved' 'get moved returned' quit |
          timeout 60 script -qec "cadaver https://$1/eos/dev/" /dev/null
        cmp README.md returned
        """;

    private const string Http = """
        rclone check docs :http:pages --http-url http://$1/eos/dev/ --http-headers "${AUTH/: /,}" --download
        """;

    private const string Mount = """
        mkdir -p m; chmod 755 .; openssl s_client -connect $1 < /dev/null | openssl x509 > server.pem
        printf 'delay_upload 0\ntrust_server_cert %s\n' $PWD/server.pem > davfs.conf
        echo "$3" | mount -t davfs -o conf=$PWD/davfs.conf,username=games https://$1/eos/dev/ m
        trap 'cd /; umount -i -l $OLDPWD/m' EXIT
        mkdir m/mounted; echo 1 > m/mounted/log; echo 2 >> m/mounted/log; mv m/mounted/log m/mounted/moved
        source "$2"; waited_ms=0
        while ((waited_ms < 60000)); do
            [ "$(curl -sk -u "games:$3" https://$1/eos/dev/mounted/moved | xargs)" = "1 2" ] && exit
            backoff
        done
        exit 1
        """;

    private readonly TemporaryFolder _folder = new();
    private string _token = "";

    public void Dispose() => _folder.Dispose();

    [DavFact]
    public async Task All_of_litmus_passes_and_the_clients_work_before_and_after_a_node_is_killed()
    {
        await using var nodes = await EosNodes.StartedAsync(3, "--set", "eos.http.ssl.own-authority=on");
        await IssueTokenAsync(nodes[0]);
        var password = await AdministerAsync(nodes[0], "password new test --user games");
        var (dav, http) = (nodes[0].Status.Dav, nodes[0].Status.Http);
        Directory.CreateSymbolicLink(_folder.Of("docs"), RepositoryFile.Path("hocon"));
        File.Copy(RepositoryFile.Path("README.md"), _folder.Of("README.md"));
        await RunAsync("rclone copy docs :webdav:pages --webdav-url http://$1/eos/dev", dav);
        await RunAsync(Gfal, http);
        await RunAsync(Davix, http);
        await RunAsync(Http, http);
        await RunAsync(Cadaver, nodes[0].Status.Values["davs"], password);
        await PassesLitmusAsync(nodes[0].Status.Values["davs"], password);
        using var other = new DavClient(nodes[1].Status.Dav);
        var held = await other.LockAsync(201, "locked");

        await nodes[1].KillAsync();

        await RunAsync("rclone check docs :webdav:pages --webdav-url http://$1/eos/dev --download --retries 1", dav);
        using var left = new DavClient(dav);
        await left.MustAsync(423, "PUT", "locked", "x");
        await left.MustAsync(201, "PUT", "locked", "x", held.If);
        await RunAsync(ExamplesOfTheManual(), dav);
        Assert.Equal(
            await File.ReadAllTextAsync(_folder.Of("README.md")),
            await File.ReadAllTextAsync(_folder.Of("back"))
        );
    }

    [FuseFact("/usr/sbin/mount.davfs", "curl", "openssl")]
    public async Task Appends_and_a_rename_on_a_davfs2_mount_reach_the_server()
    {
        await using var node = await EosProcess.StartedAsync("--set", "eos.http.ssl.own-authority=on");
        var password = await AdministerAsync(node, "password new test --user games");

        await RunAsync(Mount, node.Status.Values["davs"], RepositoryFile.Path("Eos.Tests/Support/checks.sh"), password);
    }

    /// <summary>Returns the manual's first block of commands, whose first line issues the token.</summary>
    private static IEnumerable<string> ReadExamples() =>
        File.ReadLines(RepositoryFile.Path("docs/reference/webdav.md"))
            .TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Where(line => line.StartsWith("    ", StringComparison.Ordinal));

    private static async Task<string> AdministerAsync(EosProcess node, string command) =>
        (await node.CliAsync(command.Split(' '))).MustBe(Errno.None, "").Output.Trim();

    private async Task IssueTokenAsync(EosProcess node) =>
        _token = await AdministerAsync(node, Regex.Match(ReadExamples().First(), @"\(eos (.*)\)").Groups[1].Value);

    private static string ExamplesOfTheManual() =>
        string.Join(
            '\n',
            ReadExamples().Skip(1).Select(line => line.Replace("localhost:8002", "$1").Replace("curl ", "curl --fail "))
        );

    private async Task PassesLitmusAsync(string place, string password)
    {
        var output = await RunAsync("litmus -k https://$1/eos/dev/ games $2", place, password);

        var passed = Regex.Matches(output, @"(\d+) passed, 0 failed").Sum(suite => int.Parse(suite.Groups[1].Value));

        // Over TLS, litmus skips one of its 104 tests: expect100.
        Assert.True(passed == 103 && !output.Contains("WARNING"), output);
    }

    /// <summary>
    /// Runs a shell script. Sets <c>GFAL_PYTHONBIN</c>, because gfal2 needs Debian's Python but would use the first on
    /// the path.
    /// </summary>
    private async Task<string> RunAsync(string script, params string[] args)
    {
        var outcome = await Child.RunAsync(
            "/bin/bash",
            ["-exc", $"cd '{_folder.Path}'\n{script}", "script", .. args],
            [
                ("GFAL_PYTHONBIN", "/usr/bin/python3"),
                ("HOME", _folder.Path),
                ("no_proxy", "*"),
                ("http_proxy", null),
                ("https_proxy", null),
                ("TOKEN", _token),
                ("AUTH", $"Authorization: Bearer {_token}"),
                ("RCLONE_WEBDAV_BEARER_TOKEN", _token),
            ]
        );
        return outcome.MustBe(Errno.None, "").Output;
    }
}
