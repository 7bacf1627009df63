using System.Text;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the XRootD client tools against one node.</summary>
[Collection(XRootDCollection.Name)]
public sealed class XRootDTests(OneNode one) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly XRootDTools _tools = new(one.Node.Status.Values["root"]);

    public void Dispose() => _folder.Dispose();

    [XRootDFact]
    public async Task Xrdcp_copies_files_and_trees()
    {
        var bytes = HttpFiles.Bytes(1, (20 << 20) + 5);
        await File.WriteAllBytesAsync(_folder.Of("large"), bytes);
        await _tools.CopyAsync("-C", "adler32", _folder.Of("large"), _tools.Url("/eos/dev/copies/large"), "-p");
        await _tools.CopyAsync("-C", "adler32", "-S", "3", _tools.Url("/eos/dev/copies/large"), _folder.Of("back"));
        Assert.Equal(bytes, await File.ReadAllBytesAsync(_folder.Of("back")));

        var again = await _tools.TryCopyAsync(_folder.Of("large"), _tools.Url("/eos/dev/copies/large"));
        Assert.Contains("file exists", again.Error, StringComparison.Ordinal);
        await File.WriteAllTextAsync(_folder.Of("small"), "other");
        await _tools.CopyAsync("-f", _folder.Of("small"), _tools.Url("/eos/dev/copies/large"));
        Assert.Equal("other", await _tools.AskAsync("cat", "/eos/dev/copies/large"));

        string[] names = ["plain", "a b", "%41", "#x", "ünï", "a&b=c", "+", "'\"", "deep/er/f"];
        foreach (var name in names)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_folder.Of("tree/" + name))!);
            await File.WriteAllTextAsync(_folder.Of("tree/" + name), name);
        }
        await _tools.CopyAsync("-r", "--parallel", "4", _folder.Of("tree"), _tools.Url("/eos/dev/copies/"));
        Directory.CreateDirectory(_folder.Of("down"));
        await _tools.CopyAsync("-r", _tools.Url("/eos/dev/copies/tree"), _folder.Of("down"));
        foreach (var name in names)
            Assert.Equal(name, await File.ReadAllTextAsync(_folder.Of("down/tree/" + name)));
    }

    /// <summary>Uploads to a directory, since <c>xrdcp</c> 5.5 refuses to resume a target given as a file.</summary>
    [XRootDFact]
    public async Task Xrdcp_resumes_partial_copies()
    {
        var bytes = HttpFiles.Bytes(2, 10_000_000);
        foreach (var length in new[] { 700_001, bytes.Length })
        {
            await File.WriteAllBytesAsync(_folder.Of("continued"), bytes[..length]);
            await _tools.CopyAsync("--continue", _folder.Of("continued"), _tools.Url("/eos/dev/"));
        }
        await File.WriteAllBytesAsync(_folder.Of("back"), bytes[..5000]);
        await _tools.CopyAsync("--continue", _tools.Url("/eos/dev/continued"), _folder.Of("back"));
        Assert.Equal(bytes, await File.ReadAllBytesAsync(_folder.Of("back")));
    }

    [Fact]
    public void A_node_offers_TLS_without_any_option() => Assert.Equal("on", one.Node.Status.Values["roots"]);

    [XRootDFact]
    public Task Every_xrdfs_command_works() => XRootDCommands.RunAllAsync(_tools, "/eos/dev/fs", _folder);

    /// <summary>Like CERN's client, sends each command by opening a file and reading the response from it.</summary>
    [XRootDFact]
    public async Task EOS_commands_run_through_proc_files()
    {
        await File.WriteAllTextAsync(_folder.Of("f"), "five\n");
        await _tools.CopyAsync(_folder.Of("f"), _tools.Url("/eos/dev/commands/a b%&"), "-p");
        var whoAmI = await Child.RunAsync("xrdcp", ["--nopbar", _tools.Url("/proc/user/?mgm.cmd=whoami"), "-"]);
        Assert.Contains(
            $"mgm.proc.stdout=Virtual Identity: uid={TestUser.Uid}",
            whoAmI.Output,
            StringComparison.Ordinal
        );
        Assert.EndsWith("&mgm.proc.retc=0\n", whoAmI.Output, StringComparison.Ordinal);

        var find = ProtobufMessage.Query((5, ProtobufMessage.Write((1, true), (13, true), (43, "/eos/dev/commands"))));
        Assert.Equal(
            "mgm.proc.stdout=/eos/dev/commands/a b%& size=5\n&mgm.proc.stderr=&mgm.proc.retc=0",
            await _tools.AskAsync("cat", "/proc/user/?" + find)
        );
        // An ordinary user cannot become root by claiming uid 0.
        Assert.Contains(
            "&mgm.proc.retc=1",
            await _tools.AskAsync("cat", "/proc/admin/?mgm.cmd=vid&mgm.subcmd=rm&mgm.vid.key=x&eos.ruid=0&eos.rgid=0"),
            StringComparison.Ordinal
        );
        var copy =
            "mgm.cmd=file&mgm.subcmd=copy&mgm.path=/eos/dev/commands/a b%#AND#&mgm.file.target=/eos/dev/commands/c";
        Assert.Contains(
            "&mgm.proc.stderr=&mgm.proc.retc=0",
            await _tools.AskAsync("cat", "/proc/user/?" + copy),
            StringComparison.Ordinal
        );
        Assert.Equal("five", await _tools.AskAsync("cat", "/eos/dev/commands/c"));
    }

    /// <summary>ROOT writes a file's header last, so clients other than copy tools may write at any offset.</summary>
    [XRootDFact]
    public async Task Files_can_be_written_and_updated_at_any_offset()
    {
        var port = int.Parse(
            one.Node.Status.Values["root"].Split(':')[1],
            System.Globalization.CultureInfo.InvariantCulture
        );
        await WriteAsync(port, "0000 0022", (5, "body"), (0, "head "));
        Assert.Equal("head body", await _tools.AskAsync("cat", "/eos/dev/anywhere"));
        await WriteAsync(port, "0000 0020", (5, "soul"));
        Assert.Equal("head soul", await _tools.AskAsync("cat", "/eos/dev/anywhere"));
        await WriteAsync(port, "0000 0022", (0, "new"));
        Assert.Equal("new", await _tools.AskAsync("cat", "/eos/dev/anywhere"));
    }

    private static async Task WriteAsync(int port, string options, params (long At, string Text)[] pieces)
    {
        const int open = 3010,
            write = 3019,
            close = 3003;
        using var names = await RootClient.LoggedInAsync(port);
        var sent = await names.AskAsync(open, options, "/eos/dev/anywhere");
        using var data = await RootClient.OpenedAsync(sent.Number);
        var query = sent.Message[sent.Message.IndexOf('?', StringComparison.Ordinal)..];
        Assert.Equal(RootAnswer.Ok, (await data.AskAsync(open, options, "/eos/dev/anywhere" + query)).Status);
        foreach (var (at, text) in pieces)
            Assert.Equal(
                RootAnswer.Ok,
                (await data.AskAsync(write, $"00000000{at:x16}", Encoding.ASCII.GetBytes(text))).Status
            );
        Assert.Equal(RootAnswer.Ok, (await data.AskAsync(close, "00000000")).Status);
    }
}
