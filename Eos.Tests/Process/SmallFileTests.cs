using System.Net;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the cost of a small file on a real node, and its durability if the disk or node fails.</summary>
public sealed class SmallFileTests
{
    private const int Open = 3010,
        Close = 3003,
        Read = 3013,
        Write = 3019,
        EndSession = 3023;
    private const string Xrdcp = "xrd.appname=xrdcp&xrd.rn=v5.5.3";

    /// <summary>The max background commits per second, for sessions, leases and parent directory totals.</summary>
    private const int BackgroundCommitsPerSecond = 30;

    [CompilerFact]
    public async Task A_file_takes_one_commit_and_two_syncs_and_concurrent_files_share_syncs()
    {
        using var syncs = await SyncFaults.CreateAsync();
        await using var node = new EosProcess { HasTestUser = true, Environment = syncs.Environment };
        await node.StartAsync();
        using var http = TestUser.LogIn(OwnHttp.Client($"http://{node.Status.Values["dav"]}", follows: false));
        await Eventually.Is(() => PutAsync(http, "first"), status => status == HttpStatusCode.Created, "it stores");
        await CountAsync("/", 64, 2000); // Warm up the JIT.

        var (commits, own) = await CountAsync("/qdb/", 1, 500);
        Assert.InRange(commits, 500, 500 + own);
        (var ofDisk, own) = await CountAsync("/fst/", 1, 500);
        Assert.InRange(ofDisk, 500, 500 + own);
        (var all, own) = await CountAsync("/", 64, 4000);
        Assert.InRange(all, 1, 4000 / 2);

        async Task<(long Syncs, long Own)> CountAsync(string part, int clients, int files)
        {
            syncs.Watch(part);
            var (before, begun) = (syncs.Count, SystemClock.Instance.Now);
            await Parallel.ForAsync(0, files, new ParallelOptions { MaxDegreeOfParallelism = clients }, async (i, _) =>
                Assert.Equal(HttpStatusCode.Created, await PutAsync(http, $"{before}-{i}"))
            );
            var seconds = (SystemClock.Instance.Now - begun).TotalSeconds;
            return (syncs.Count - before, Math.Min(files / 2, (long)(BackgroundCommitsPerSecond * (1 + seconds))));
        }
    }

    [CompilerFact]
    public async Task A_file_whose_sync_fails_is_not_acknowledged_and_all_others_survive_a_kill()
    {
        using var faults = await SyncFaults.CreateAsync();
        await using var node = new EosProcess { HasTestUser = true, Environment = faults.Environment };
        await node.StartAsync();
        using var http = TestUser.LogIn(OwnHttp.Client($"http://{node.Status.Values["dav"]}"));
        await Eventually.Is(() => PutAsync(http, "before"), status => status == HttpStatusCode.Created, "it stores");

        faults.Fail(Errno.InputOutput, ".eospacks/");
        var failed = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => PutAsync(http, $"lost{i}")));
        Assert.All(failed, status => Assert.Equal(HttpStatusCode.InternalServerError, status));
        faults.Heal();
        await Eventually.Is(() => PutAsync(http, "after"), status => status == HttpStatusCode.Created, "it heals");
        await node.KillAsync();
        await node.StartAsync();

        using var files = new HttpFiles();
        var listed = await Eventually.Is(() => files.ListAsync(node.Status.Http, "/eos/dev"), _ => true, "it lists");
        var stored = listed.Where(file => file.Name is not "proc").ToList();
        Assert.Equal(["after", "before"], stored.Select(file => file.Name));
        await Eventually.True(
            () => DiskConsistency.Differences(Path.Combine(node.Data, "fst", "1"), stored) == "",
            "the disk has these alone"
        );
    }

    [Fact]
    public async Task The_namespace_port_serves_small_files_to_xrdcp_even_when_it_reconnects()
    {
        await using var node = await EosProcess.StartedAsync();
        var port = int.Parse(node.Status.Values["root"].Split(':')[^1]);
        const string upload = "/eos/dev/f?oss.asize=5";
        using var first = await RootClient.LoggedInAsync(port, told: Xrdcp);
        var handle = HandleOf(
            await Eventually.Is(
                () => first.AskAsync(Open, "01a4 0468", upload),
                x => x.Status == RootAnswer.Ok,
                "it opens"
            )
        );
        Assert.Equal(RootAnswer.Ok, (await first.AskAsync(Write, handle, "bytes")).Status);
        handle = HandleOf(await first.AskAsync(Open, "0000 0450", "/eos/dev/f"));
        Assert.Equal("bytes", (await first.AskAsync(Read, $"{handle}{0:x16}{9:x8}")).Text);

        // The connection breaks before the files are closed, so the client continues on the data port.
        using var second = await RootClient.LoggedInAsync(port, told: Xrdcp);
        await second.AskAsync(EndSession, Convert.ToHexString(first.Id));
        Assert.Contains("mgm.version=", (await second.AskAsync(Open, "0000 0010", "/eos/dev/f")).WholeMessage);
        var redirect = await second.AskAsync(Open, "0000 0020", upload);
        using var data = await RootClient.OpenedAsync(redirect.Number, told: Xrdcp);
        handle = HandleOf(await data.AskAsync(Open, "0000 0020", $"{upload}&{redirect.WholeMessage.Split('?')[1]}"));
        Assert.Equal(RootAnswer.Ok, (await data.AskAsync(Close, handle)).Status);

        // Without a record of the first open, a reopen must not replace a file or read another version.
        Assert.Contains("exists", (await second.AskAsync(Open, "0000 0020", upload)).Message);
        Assert.Contains("may have changed", (await second.AskAsync(Open, "0000 0010", "/eos/dev/f")).Message);
        HandleOf(await second.AskAsync(Open, "0000 0020", "/eos/dev/e?oss.asize=5"));

        // A client that may reopen the file and write at any offset needs a capability, so it is redirected.
        using var other = await RootClient.LoggedInAsync(port, told: "xrd.appname=root&xrd.rn=v5.5.3");
        Assert.Equal(RootAnswer.Redirect, (await other.AskAsync(Open, "01a4 0468", "/eos/dev/g?oss.asize=5")).Status);
        Assert.Equal(RootAnswer.Redirect, (await other.AskAsync(Open, "0000 0450", "/eos/dev/f")).Status);
        Assert.Equal(
            RootAnswer.Redirect,
            (await second.AskAsync(Open, "01a4 0468", "/eos/dev/h?oss.asize=70000")).Status
        );

        static string HandleOf(RootAnswer opened)
        {
            Assert.Equal(RootAnswer.Ok, opened.Status);
            return Convert.ToHexString(opened.Body[..4]);
        }
    }

    private static async Task<HttpStatusCode> PutAsync(HttpClient http, string name)
    {
        using var answer = await http.PutAsync($"/eos/dev/{name}", new ByteArrayContent(new byte[4096]));
        return answer.StatusCode;
    }
}
