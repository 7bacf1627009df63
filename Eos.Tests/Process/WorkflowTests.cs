using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;
using ZstdSharp;

namespace Eos.Tests.Processes;

/// <summary>Tests workflows and the audit log on one node.</summary>
public sealed class WorkflowTests(WorkflowNode one) : IClassFixture<WorkflowNode>, IDisposable
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 1000);
    private readonly HttpFiles _http = new();

    private string Http => one.Node.Status.Http;

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_program_runs_once_per_upload_and_receives_any_file_name_as_one_argument()
    {
        var log = one.Node.Scratch("noted");
        var folder = await one.FolderAsync(
            "noted",
            $"closew.default=bash:note:{log} <eos::wfe::name> 'of <eos::wfe::size>'",
            "closew.other=bash:missing"
        );
        const string name = "a b; $(touch x) '<eos::wfe::uid>";
        await one.CliAsync("space", "config", "default", "space.wfe=paused");
        await _http.PutAsync(Http, $"{folder}/{Uri.EscapeDataString(name)}", Bytes);
        await _http.PutAsync(Http, $"{folder}/second?eos.workflow=other", Bytes);
        await one.EntryAsync("q", $"{folder}/{name}");
        await ServiceIsAsync("state=paused queued=2");
        Assert.Empty(WorkflowNode.LinesOf(log));

        await one.CliAsync("space", "config", "default", "space.wfe=on");

        Assert.Contains("sys.wfe.retc=\"0\"", await one.EntryAsync("d", $"{folder}/{name}"));
        Assert.Contains("No such file", await one.EntryAsync("f", $"{folder}/second"));
        Assert.Equal([$"[{name}][of 1000]"], WorkflowNode.LinesOf(log));
        await ServiceIsAsync("state=idle queued=0 .*closew of /eos/dev/noted/second failed with code");

        Task ServiceIsAsync(string pattern) =>
            Eventually.Is(
                () => one.CliAsync("service", "ls", "-m"),
                all => Regex.IsMatch(all, $"service=workflow {pattern}"),
                pattern
            );
    }

    [Fact]
    public async Task A_retry_survives_a_node_crash_and_an_interrupted_action_without_retries_is_not_rerun()
    {
        var (retried, once) = (one.Node.Scratch("retried"), one.Node.Scratch("once"));
        var first = await one.FolderAsync(
            "retried",
            $"closew.default=bash:obey:{retried}",
            "closew.default.retry.max=3"
        );
        var second = await one.FolderAsync("once", $"closew.default=bash:obey:{once}");
        // Both jobs must be in one pass over the queue, because the next pass waits for this pass's programs to exit.
        await one.CliAsync("space", "config", "default", "space.wfe=paused");
        await _http.PutAsync(Http, $"{first}/f", Bytes);
        await _http.PutAsync(Http, $"{second}/f", Bytes);
        await one.EntryAsync("q", $"{first}/f");
        await one.EntryAsync("q", $"{second}/f");
        await one.CliAsync("space", "config", "default", "space.wfe=on");
        await Eventually.True(() => File.Exists($"{retried}.runs") && File.Exists($"{once}.runs"), "both programs run");

        await one.Node.KillAsync();
        await File.WriteAllTextAsync(retried, "0");
        await File.WriteAllTextAsync(once, "0");
        await one.StartAsync();

        var done = await one.EntryAsync("d", $"{first}/f");
        Assert.Contains("sys.wfe.retry=\"1\"", done);
        Assert.Contains("sys.wfe.log=\"obeyed\"", done);
        Assert.Contains("user.seen=\"yes\"", await one.CliAsync("attr", "ls", $"{first}/f"));
        Assert.Equal(2, Assert.Single(WorkflowNode.LinesOf($"{retried}.runs").CountBy(id => id)).Value);
        Assert.Contains("its master was lost", await one.EntryAsync("f", $"{second}/f"));
        Assert.Single(WorkflowNode.LinesOf($"{once}.runs"));
    }

    [Fact]
    public async Task A_failed_synchronous_action_fails_the_client_request()
    {
        var code = one.Node.Scratch("code");
        var folder = await one.FolderAsync(
            "guarded",
            $"sync::create.default=bash:obey:{code}",
            $"sync::delete.default=bash:obey:{code}"
        );
        await File.WriteAllTextAsync(code, "0");
        foreach (var name in "abc")
            Assert.Equal(HttpStatusCode.Created, (await _http.PutAsync(Http, $"{folder}/{name}", Bytes)).Status);

        await File.WriteAllTextAsync(code, $"{(int)Errno.AccessDenied}");
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await _http.PutAsync(Http, $"{folder}/d?eos.workflow=none", Bytes)).Status
        );
        Assert.Equal((int)Errno.AccessDenied, (await one.Node.CliAsync("rm", $"{folder}/a")).Code);
        Assert.NotEqual(0, (await one.Node.CliAsync("rm", "-r", "--no-confirmation", folder)).Code);
        await one.CliAsync("rm", "--no-workflow", $"{folder}/b");
        Assert.Equal("a\nc\n", await one.CliAsync("ls", folder));

        await File.WriteAllTextAsync(code, "0");
        var before = WorkflowNode.LinesOf($"{code}.runs").Length;
        await one.CliAsync("rm", "-r", "--no-confirmation", folder);
        Assert.Equal(before + 2, WorkflowNode.LinesOf($"{code}.runs").Length);
    }

    [Fact]
    public async Task A_read_triggers_open_and_close_events()
    {
        var log = one.Node.Scratch("read");
        var action = $"bash:note:{log} <eos::wfe::event> <eos::wfe::ruid> <eos::wfe::sec.app>";
        var folder = await one.FolderAsync("read", $"open.default={action}", $"sync::closer.default={action}");
        await _http.PutAsync(Http, $"{folder}/f", Bytes);

        await _http.ReadAsync(Http, $"{folder}/f?eos.app=viewer");

        await Eventually.True(() => WorkflowNode.LinesOf(log).Length == 2, "both have run");
        Assert.Equal(
            [$"[open][{TestUser.Uid}][viewer]", $"[sync::closer][{TestUser.Uid}][viewer]"],
            WorkflowNode.LinesOf(log).Order()
        );
    }

    [Theory]
    [InlineData("closew.default=bash:../sh")]
    [InlineData("closew.default=bash:note:'open")]
    [InlineData("closew.default=perl:x")]
    [InlineData("closew.default=notify:http|ftp://nowhere|||")]
    [InlineData("closew.default.retry.max=many")]
    [InlineData("closew=mail:a@b.org")]
    public async Task A_malformed_action_is_rejected(string attribute) =>
        Assert.Equal(
            (int)Errno.Invalid,
            (await one.Node.CliAsync("attr", "set", $"sys.workflow.{attribute}", "/eos/dev")).Code
        );

    [Fact]
    public async Task The_audit_log_records_only_successful_operations()
    {
        var folder = await one.FolderAsync("audited");
        await _http.PutAsync(Http, $"{folder}/a.pdf", Bytes);
        await _http.ReadAsync(Http, $"{folder}/a.pdf");
        await one.CliAsync("mv", $"{folder}/a.pdf", $"{folder}/b\n.bin");
        await one.CliAsync("cat", $"{folder}/b\n.bin");
        await one.CliAsync("ls", folder);
        await one.Node.CliAsync("rm", $"{folder}/missing");
        await one.CliAsync("rm", $"{folder}/b\n.bin");

        var records = await Eventually.Is(
            () => Task.FromResult(Audited(folder)),
            all => all.Any(record => record.StartsWith("DELETE")),
            "the removal is written"
        );
        Assert.Equal(
            [
                "MKDIR  0",
                "CHMOD  0",
                $"CREATE /a.pdf {TestUser.Uid}",
                $"WRITE /a.pdf {TestUser.Uid}",
                $"READ /a.pdf {TestUser.Uid}",
                "RENAME /a.pdf 0",
                "DELETE /b\n.bin 0",
            ],
            records
        );
    }

    private List<string> Audited(string folder)
    {
        var current = Path.Combine(one.Node.Data, "io", "audit", "audit.zstd");
        if (!File.Exists(current) || !File.ResolveLinkTarget(current, true)!.Exists)
            return [];
        using var lines = new StreamReader(
            new DecompressionStream(File.OpenRead(current), checkEndOfStream: false, leaveOpen: false)
        );
        return
        [
            .. from line in lines.ReadToEnd().Split('\n')[..^1]
            let record = JsonDocument.Parse(line).RootElement
            let path = record.GetProperty("path").GetString()!
            where path.StartsWith(folder)
            select $"{record.GetProperty("operation")} {path[folder.Length..]} {record.GetProperty("uid")}",
        ];
    }
}
