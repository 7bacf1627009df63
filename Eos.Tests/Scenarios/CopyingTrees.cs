using System.Net.Sockets;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Scenarios;

/// <summary>Tests that <c>cp -r</c> reports the entries that it cannot copy and copies everything else.</summary>
[Collection(WholeInstance.Name)]
public sealed class CopyingTrees(ScenarioInstance instance) : Scenario(instance)
{
    private string _tree = "";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        _tree = Directory.CreateDirectory(Path.Combine(Instance.LocalName(), "tree")).FullName;
        Write("good", "1");
        Write("sub/good", "22");
    }

    // Use rm, because .NET cannot delete entries with invalid names or overlong paths.
    public override Task DisposeAsync() => Child.RunAsync("rm", ["-rf", _tree]);

    [Fact]
    public async Task A_pipe_a_socket_and_a_device_are_reported_and_do_not_block_the_copy()
    {
        await Child.RunAsync("mkfifo", [Path.Combine(_tree, "sub/pipe")]);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(Path.Combine(_tree, "socket")));
        File.CreateSymbolicLink(Path.Combine(_tree, "device"), "/dev/zero");
        await Copies(
            Errno.NotSupported,
            "device: skipped because it is a device",
            "socket: skipped because it is a socket",
            "sub/pipe: skipped because it is a named pipe"
        );
    }

    [Fact]
    public async Task Dangling_looping_and_directory_links_are_reported_and_links_to_files_are_followed()
    {
        File.CreateSymbolicLink(Path.Combine(_tree, "dangling"), "nowhere");
        File.CreateSymbolicLink(Path.Combine(_tree, "itself"), "itself");
        Directory.CreateSymbolicLink(Path.Combine(_tree, "sub/up"), "..");
        File.CreateSymbolicLink(Path.Combine(_tree, "link"), "sub/good");
        await Copies(
            Errno.NoEntry,
            "dangling: No such file",
            "itself: Too many levels",
            "sub/up: symbolic links to directories"
        );
        Assert.Equal("22"u8.ToArray(), await Down($"{D}/copy/link"));
    }

    [Fact]
    public async Task Unreadable_files_and_names_that_are_not_valid_UTF8_are_reported()
    {
        File.CreateSymbolicLink(Path.Combine(_tree, "unreadable"), "/proc/self/mem"); // Unreadable even for root.
        await Child.RunAsync("bash", ["-c", "cd \"$0\"; touch $'bad\\377'; mkdir $'folder\\377'", _tree]);
        await Copies(
            Errno.Invalid,
            "unreadable: ",
            "bad\uFFFD: the name is not valid UTF-8",
            "folder\uFFFD: the name is not valid UTF-8"
        );
        Assert.Contains("bad\uFFFD: the name is not valid UTF-8", await Fails("find", $"file:{_tree}"));
    }

    [Fact]
    public async Task A_directory_whose_path_is_too_long_is_reported()
    {
        await Child.RunAsync(
            "bash",
            [
                "-c",
                "cd \"$0\"; n=$(printf 'n%.0s' {1..250}); for i in {1..20}; do mkdir $n; cd -P $n; done; touch deep",
                _tree,
            ]
        );
        await Copies(Errno.NameTooLong, "paths of the entries in this directory are too long");
    }

    [Fact]
    public async Task If_a_directory_cannot_be_created_only_its_subtree_is_skipped()
    {
        Write("taken/below/x", "3");
        Write("taken/y", "4");
        await Ok($"mkdir {D}/copy");
        await Up(OneK, $"{D}/copy/taken");
        var error = await Copies(Errno.NotADirectory, $"{D}/copy/taken");
        Assert.Single(Lines(error));
    }

    [Fact]
    public async Task Existing_sources_are_copied_even_if_another_source_is_missing()
    {
        var outcome = await Instance.RunAsync(
            ["cp", "-r", $"{_tree}/good", $"{_tree}/missing", $"{_tree}/sub", $"{D}/"],
            ""
        );
        Assert.Equal((int)Errno.NoEntry, outcome.Code);
        Assert.Contains($"cannot read {_tree}/missing", outcome.Error);
        Assert.Equal("22"u8.ToArray(), await Down($"{D}/sub/good"));
        Assert.Equal("1"u8.ToArray(), await Down($"{D}/good"));
    }

    [Fact]
    public async Task A_file_of_unknown_length_and_an_explicitly_named_pipe_are_read_to_the_end()
    {
        await Ok("cp", "/proc/version", $"{D}/version");
        Assert.Equal(await File.ReadAllBytesAsync("/proc/version"), await Down($"{D}/version"));

        var pipe = Path.Combine(_tree, "pipe");
        await Child.RunAsync("mkfifo", [pipe]);
        var writing = Task.Run(() => File.WriteAllText(pipe, "through a pipe")); // Blocks until there is a reader.
        await Ok("cp", pipe, $"{D}/piped");
        await writing;
        Assert.Equal("through a pipe"u8.ToArray(), await Down($"{D}/piped"));
    }

    [Fact]
    public async Task Entries_that_cannot_be_stored_locally_are_reported_and_the_rest_is_downloaded()
    {
        var longest = new string('n', 255);
        var target = Instance.LocalName();
        await Ok($"mkdir {D}/t/sub -p");
        await Ok($"mkdir {D}/t/blocked");
        foreach (var name in new[] { "good", longest, "folder", "sub/good", "blocked/x" })
            await Up(OneK, $"{D}/t/{name}");
        await Ok("ln", $"{D}/t/dangling", "nowhere");
        await Ok("ln", $"{D}/t/up", "sub");
        Directory.CreateDirectory(Path.Combine(target, "folder"));
        await File.WriteAllTextAsync(Path.Combine(target, "blocked"), "in the way");

        var outcome = await Instance.RunAsync(["cp", "-r", $"{D}/t/", $"{target}/"], "");
        Assert.NotEqual(0, outcome.Code);
        Assert.Equal(4, Lines(outcome.Error).Length);
        foreach (var left in new[] { "/folder", "/blocked", "/dangling", "/up" })
            Assert.Contains(left, outcome.Error);
        foreach (var name in new[] { "good", longest, "sub/good" })
            Assert.Equal(OneK, await File.ReadAllBytesAsync(Path.Combine(target, name)));
        Assert.Equal(5, Directory.GetFileSystemEntries(target).Length); // No partial files remain.
    }

    [Fact]
    public async Task An_unreadable_remote_directory_is_reported_and_the_rest_is_downloaded()
    {
        await Ok($"mkdir -p {D}/t/closed");
        await Up(OneK, $"{D}/t/good");
        await Ok($"chmod 700 {D}/t/closed");
        var target = Instance.LocalName();
        var outcome = await Instance.RunAsync(["-r", "3", "4", "cp", "-r", $"{D}/t/", $"{target}/"], "");
        Assert.Equal((int)Errno.AccessDenied, outcome.Code);
        Assert.Contains($"{D}/t/closed", outcome.Error);
        Assert.Equal(OneK, await File.ReadAllBytesAsync(Path.Combine(target, "good")));
    }

    /// <summary>
    /// Copies the tree. Asserts that the good files arrive and each <c>left</c> text is in exactly one error line.
    /// </summary>
    private async Task<string> Copies(Errno first, params string[] left)
    {
        var outcome = await Instance.RunAsync(["cp", "-r", $"{_tree}/", $"{D}/copy/"], "");
        Assert.True(outcome.Code == (int)first, $"{outcome.Code}, not {(int)first}\n{outcome.Error}");
        foreach (var line in left)
            Assert.Single(Lines(outcome.Error), l => l.Contains(line, StringComparison.Ordinal));
        Assert.Equal("1"u8.ToArray(), await Down($"{D}/copy/good"));
        Assert.Equal("22"u8.ToArray(), await Down($"{D}/copy/sub/good"));
        return outcome.Error;
    }

    private void Write(string name, string text)
    {
        var path = Path.Combine(_tree, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
