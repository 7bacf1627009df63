using System.IO.Compression;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests XRootD clients that keep files open, against one node.</summary>
public sealed class XRootDOpenFileTests(OneNode one) : IClassFixture<OneNode>, IDisposable
{
    private const string Prelude = """
        import os, signal, sys
        from XRootD import client
        from XRootD.client.flags import OpenFlags as O
        def must(answer):
            assert answer[0].ok, answer[0].message
            return answer[1]
        def opened(name, flags, mode=0):
            file = client.File()
            must(file.open(sys.argv[1] + name, flags, mode))
            return file
        names = client.FileSystem(sys.argv[1].split("//eos")[0])

        """;

    private readonly TemporaryFolder _folder = new();

    private XRootDTools Tools => new(one.Node.Status.Values["root"]);

    public void Dispose() => _folder.Dispose();

    [XRootDPeerFact]
    public async Task Two_writers_keep_their_data_across_a_rename_into_another_directory()
    {
        await RunAsync(
            """
            first = opened("new/folder/f", O.NEW, 0o640)
            must(first.write(b"one ", 0))
            second = opened("new/folder/f", O.UPDATE)
            assert must(second.stat(True)).size == 4
            must(second.write(b"two", 4))
            must(names.mv("/eos/dev/new/folder/f", "/eos/dev/new/g"))
            must(second.close())
            must(first.sync())
            assert must(first.read(0, 100)) == b"one two"
            must(first.write(b"!", 7))
            must(first.close())
            """
        );

        Assert.Equal("one two!", await CatAsync("new/g"));
        Assert.StartsWith("-rw-r-----", (await one.Node.CliAsync("ls", "-l", "/eos/dev/new/g")).Output);
    }

    [XRootDPeerFact]
    public async Task Acknowledged_writes_survive_when_the_client_dies_and_when_the_server_is_killed()
    {
        await RunAsync("""f = opened("died", O.NEW); must(f.write(b"kept"))""");
        await Eventually.Is(() => CatAsync("died"), text => text == "kept", "the bytes are committed");

        await RunAsync(
            $"""f = opened("died", O.UPDATE); must(f.write(b" too", 4)); os.kill({one.Node.Pid}, signal.SIGSTOP)"""
        );
        await one.Node.KillAsync();
        await one.Node.StartAsync();
        await Eventually.Is(() => CatAsync("died"), text => text == "kept too", "the draft is committed");
    }

    [XRootDPeerFact]
    public async Task An_update_stops_at_the_quota_of_the_owner()
    {
        await one.Node.CliAsync("mkdir", "/eos/dev/q");
        await RunAsync("""must(opened("q/f", O.NEW).close())""");
        await one.Node.CliAsync("chown", "2:2", "/eos/dev/q/f");
        await one.Node.CliAsync("quota", "set", "-u", "2", "-v", "1000", "-p", "/eos/dev/q");
        await one.Node.CliAsync("space", "quota", "default", "on");
        await File.WriteAllTextAsync(_folder.Of("f"), "x");
        await Eventually.Is(
            () => Tools.TryCopyAsync("-f", _folder.Of("f"), Tools.Url("/eos/dev/q/of-nobody")),
            copied => copied.Code != 0,
            "the gateway knows the new quota node"
        );

        await RunAsync(
            """
            f = opened("q/f", O.UPDATE)
            must(f.write(b"fits"))
            assert "quota" in f.write(bytes(2000), 4)[0].message
            assert "quota" in f.close()[0].message
            """
        );
        Assert.Equal("fits", await CatAsync("q/f"));
        Assert.Contains("OpenFailedQuota", (await one.Node.CliAsync("ns", "stat")).Output);
    }

    [XRootDPeerFact]
    public async Task A_client_that_leaks_open_files_gets_an_error_and_other_clients_of_its_user_still_work()
    {
        // Open files may use a quarter of this heap, which is 2048 readers. One client may use half of them.
        await using var node = new EosProcess
        {
            HasTestUser = true,
            Environment = [("DOTNET_GCHeapHardLimit", "0x10000000")],
        };
        await node.StartAsync();
        var tools = new XRootDTools(node.Status.Values["root"]);
        await File.WriteAllTextAsync(_folder.Of("f"), "small");
        await Eventually.Is(
            () => tools.TryCopyAsync("-f", _folder.Of("f"), tools.Url("/eos/dev/f")),
            copied => copied.Code == 0,
            "it stores"
        );

        await RunAsync(
            """
            import subprocess
            files = [client.File()]
            while (status := files[-1].open(sys.argv[1] + "f")[0]).ok:
                files.append(client.File())
            assert subprocess.check_output(["xrdcp", "-s", sys.argv[1] + "f", "-"]) == b"small"
            assert "too many open files: the open files of this client" in status.message, status.message
            assert len(files) - 1 == 1024 + 32, len(files)
            """,
            tools
        );
    }

    [XRootDFact]
    public async Task Files_are_appended_to_an_archive()
    {
        foreach (var name in (string[])["a", "b"])
        {
            await File.WriteAllTextAsync(_folder.Of(name), $"text of {name}");
            await Tools.CopyAsync("--zip-append", _folder.Of(name), Tools.Url("/eos/dev/all.zip"));
        }

        await Tools.CopyAsync(Tools.Url("/eos/dev/all.zip"), _folder.Of("all.zip"));
        await ZipFile.ExtractToDirectoryAsync(_folder.Of("all.zip"), _folder.Of("out"));
        Assert.Equal("text of a", await File.ReadAllTextAsync(_folder.Of("out/a")));
        Assert.Equal("text of b", await File.ReadAllTextAsync(_folder.Of("out/b")));
    }

    [XRootDPeerFact]
    public async Task User_attributes_are_preserved_by_a_copy()
    {
        await File.WriteAllTextAsync(_folder.Of("f"), "");
        await RunAsync($"""os.setxattr("{_folder.Of("f")}", "user.run", b"7")""");

        await Tools.CopyAsync("--xattr", _folder.Of("f"), Tools.Url("/eos/dev/tagged"));
        await Tools.CopyAsync("--xattr", Tools.Url("/eos/dev/tagged"), Tools.Url("/eos/dev/tagged.copy"));
        Assert.Contains("user.run=\"7\"", (await one.Node.CliAsync("attr", "ls", "/eos/dev/tagged.copy")).Output);
    }

    [XRootDPeerFact]
    public async Task Stat_of_a_path_returns_the_length_acknowledged_to_an_open_writer() =>
        await RunAsync(
            """
            def size(): return must(names.stat("/eos/dev/growing")).size
            file = opened("growing", O.NEW)
            for length in (3, 6, 9):
                must(file.write(b"abc", length - 3))
                assert size() == length, size()
            must(file.truncate(4))
            must(file.close())
            assert size() == 4, size()
            """
        );

    [MountFact]
    public async Task Appends_and_in_place_changes_on_an_xrootdfs_mount_are_all_stored()
    {
        const string script = """
            source "$3"; mkdir "$2"; xrootdfs "$2" -f -o "rdr=$1" > /dev/null 2>&1 &
            trap 'cd /; fusermount3 -uz "$2" || umount -l "$2"; kill $! 2> /dev/null' EXIT
            until mountpoint -q "$2"; do kill -0 $! || exit 1; backoff; done
            set -e; cd "$2"; mkdir mounted
            for line in 1 2 3 4 5 6 7 8 9; do echo $line >> mounted/log; done
            printf x | dd of=mounted/log bs=1 seek=2 conv=notrunc status=none
            mv mounted/log mounted/moved
            """;
        var outcome = await Child.RunAsync(
            "/bin/bash",
            [
                "-c",
                script,
                "mount",
                Tools.Url("/eos/dev"),
                _folder.Of("m"),
                RepositoryFile.Path("Eos.Tests/Support/checks.sh"),
            ]
        );

        Assert.True(outcome.Code == 0, $"{outcome}");
        const string expected = "1\nx\n3\n4\n5\n6\n7\n8\n9\n";
        await Eventually.Is(() => CatAsync("mounted/moved"), text => text == expected, "the last close has come");
    }

    [Fact]
    public async Task The_command_line_creates_missing_parents_for_a_copy_and_a_missing_file_for_a_lock()
    {
        await File.WriteAllTextAsync(_folder.Of("f"), "copied");
        Assert.Equal(0, (await one.Node.CliAsync("cp", _folder.Of("f"), "/eos/dev/run/1/f")).Code);
        Assert.Equal("copied", await CatAsync("run/1/f"));

        Assert.Equal(0, (await one.Node.CliAsync("file", "touch", "-l", "/eos/dev/run/lock")).Code);
        Assert.Contains("sys.app.lock", (await one.Node.CliAsync("attr", "ls", "/eos/dev/run/lock")).Output);
    }

    private async Task<string> CatAsync(string name) => (await one.Node.CliAsync("cat", $"/eos/dev/{name}")).Output;

    /// <summary>Runs a Python program that exits without closing its files.</summary>
    private async Task RunAsync(string program, XRootDTools? tools = null)
    {
        var text = $"{Prelude}{program}\nos._exit(0)";
        var outcome = await Child.RunAsync("/usr/bin/python3", ["-c", text, (tools ?? Tools).Url("/eos/dev/")]);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}

public sealed class MountFactAttribute : FactAttribute
{
    public MountFactAttribute() =>
        Skip = MountedInstance.CanMount
            ? Child.Missing("needs the Debian package xrootd-fuse", "xrootdfs")
            : "needs root with the right to mount, and /dev/fuse";
}
