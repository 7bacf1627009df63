using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests archiving files to a simulated tape system and retrieving them.</summary>
public sealed class TapeTests(WorkflowNode one) : IClassFixture<WorkflowNode>, IDisposable
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 300_000);
    private readonly HttpFiles _http = new();
    private readonly HttpClient _rest = TestUser.LogIn(OwnHttp.Client());

    private string Http => one.Node.Status.Http;

    private string Mounted => Path.Combine(one.Programs, "mounted");

    public void Dispose()
    {
        _http.Dispose();
        _rest.Dispose();
        File.Delete(Mounted);
    }

    [Fact]
    public async Task A_file_is_evicted_only_if_its_current_version_is_on_tape_and_is_retrieved_unchanged()
    {
        var path = await ArchivedAsync("versions");
        var version = (await one.CliAsync("attr", "get", "sys.archive.copy", path)).Split('"')[1];
        await one.CliAsync("space", "config", "default", "space.wfe=paused");
        Assert.Equal(HttpStatusCode.NoContent, await _http.ChangeAsync(Http, path, (0, Bytes[..10])));
        Assert.Equal((int)Errno.Invalid, (await one.Node.CliAsync("evict", path)).Code);
        Assert.Equal(
            (int)Errno.Stale,
            (await one.Node.CliAsync("file", "workflow", path, "default", "archived", version)).Code
        );
        await one.CliAsync("space", "config", "default", "space.wfe=on");
        await CopiesAsync(path, "d1::t1");
        var before = await one.CliAsync("fileinfo", path, "--fxid", "--checksum");

        Assert.StartsWith("removed all disk replicas for 1/1 files", await one.CliAsync("evict", path));

        await CopiesAsync(path, "d0::t1");
        using (var offline = await _rest.GetAsync($"http://{Http}{path}"))
            Assert.Equal(HttpStatusCode.FailedDependency, offline.StatusCode);
        Assert.DoesNotContain("lost", await one.CliAsync("fileinfo", path));
        await File.WriteAllBytesAsync(one.Node.Scratch("wrong"), HttpFiles.Bytes(2, Bytes.Length));
        Assert.NotEqual(0, (await one.Node.CliAsync("cp", one.Node.Scratch("wrong"), $"{path}?eos.injection=1")).Code);
        Assert.Equal(HttpStatusCode.Forbidden, (await _http.PutAsync(Http, $"{path}?eos.injection=1", Bytes)).Status);

        await File.WriteAllTextAsync(Mounted, "");
        Assert.Equal((int)Errno.NoMedium, (await one.Node.CliAsync("cat", path)).Code);
        Assert.Equal(Bytes, await _http.ReadAsync(Http, path));
        Assert.Equal(before, await one.CliAsync("fileinfo", path, "--fxid", "--checksum"));
        await Eventually.Is(() => one.Node.CliAsync("ns", "check"), check => check.Code == 0, "the disk has reported");
    }

    [Fact]
    public async Task A_tape_copy_is_deleted_when_its_file_is_overwritten_or_removed()
    {
        var path = await ArchivedAsync("forgotten");
        var first = await CopyOnTapeAsync();
        await _http.PutAsync(Http, path, Bytes);
        await Eventually.True(() => !File.Exists(first), "the copy of the overwritten file is deleted");
        await CopiesAsync(path, "d1::t1");
        var second = await CopyOnTapeAsync();
        Assert.True(File.Exists(second));

        await one.CliAsync("rm", path);

        Assert.False(File.Exists(second));

        async Task<string> CopyOnTapeAsync() =>
            Path.Combine(one.Programs, (await one.CliAsync("attr", "get", "sys.archive.copy", path)).Split('"')[1]);
    }

    [XRootDPeerFact]
    public async Task XRootD_prepare_requests_share_one_retrieval_and_only_the_last_abort_cancels_it()
    {
        var tools = new XRootDTools(one.Node.Status.Values["root"]);
        var path = await ArchivedAsync("prepared");
        await tools.AskAsync("prepare", "-e", path);
        Assert.Contains("Offline", await tools.AskAsync("stat", path));

        var first = await tools.AskAsync("prepare", "-s", path, $"{path}.missing");
        var second = await tools.AskAsync("prepare", "-s", path);
        await tools.AskAsync("prepare", "-a", first, path);
        Assert.Contains(
            "\"on_tape\":true,\"online\":false,\"requested\":true,\"has_reqid\":true",
            await tools.AskAsync("query", "prepare", second, path)
        );
        await tools.AskAsync("prepare", "-a", second, path);

        Assert.Equal(
            ["closew", "prepare", "abort_prepare"],
            WorkflowNode
                .LinesOf(Path.Combine(one.Programs, "calls"))
                .Where(call => call.EndsWith(path))
                .Select(call => call.Split(' ')[0])
        );
    }

    [Fact]
    public async Task The_tape_REST_API_stages_files_reports_their_status_and_releases_them()
    {
        var path = await ArchivedAsync("rest");
        var (paths, files) = (
            new { paths = new[] { path } },
            new { files = new[] { new { path }, new { path = "/eos/dev/none" } } }
        );
        Assert.Equal(HttpStatusCode.NotFound, (await PostAsync("archiveinfo", paths)).Status);
        await one.CliAsync("space", "config", "default", "space.taperestapi.status=on");
        Assert.Contains(
            $"http://{Http}/api/v1",
            await _rest.GetStringAsync($"http://{Http}/.well-known/wlcg-tape-rest-api")
        );
        await one.CliAsync("evict", path);
        Assert.Equal("TAPE", await LocalityAsync());

        var failed = await StageAsync();
        await one.CliAsync("file", "workflow", path, "default", "retrieve_failed", "the tape is torn");
        Assert.Contains("\"onDisk\":false,\"error\":\"the tape is torn\"", await _rest.GetStringAsync(failed));
        await File.WriteAllTextAsync(Mounted, "");
        var (first, second) = (await StageAsync(), await StageAsync());
        Assert.Matches("\"onDisk\":true},.*none\",\"onDisk\":false,\"error\"", await _rest.GetStringAsync(first));

        await PostAsync($"release/{first[^36..]}", paths);
        await PostAsync($"release/{first[^36..]}", paths); // A repeated release does not end another request's hold.
        Assert.Equal("DISK_AND_TAPE", await LocalityAsync());
        await PostAsync($"release/{second[^36..]}", paths);
        Assert.Equal("TAPE", await LocalityAsync());
        Assert.Equal(HttpStatusCode.OK, (await _rest.DeleteAsync(first)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _rest.GetAsync(first)).StatusCode);
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await PostAsync("stage", new { files = new object?[] { null } })).Status
        );
        await one.CliAsync("touch", "/eos/dev/empty");
        var empty = await PostAsync("archiveinfo", new { paths = (string[])["/eos/dev/empty"] });
        Assert.Equal("NONE", $"{empty.Body[0].GetProperty("locality")}");
        await one.CliAsync("attr", "rm", "sys.acl", "/eos/dev/rest");
        Assert.Equal(HttpStatusCode.Forbidden, (await PostAsync("stage", files)).Status);

        async Task<string> StageAsync() =>
            $"http://{Http}/api/v1/stage/{(await PostAsync("stage", files)).Body.GetProperty("requestId")}";

        async Task<string> LocalityAsync() =>
            $"{(await PostAsync("archiveinfo", paths)).Body[0].GetProperty("locality")}";
    }

    [Fact]
    public async Task RestoreObject_stages_an_object_that_is_only_on_tape()
    {
        using var user = await S3User.CreateAsync(one.Node, 2001);
        const string Bucket = "archive",
            Key = "/eos/dev/s3/archive/k";
        await user.PutBucketAsync(Bucket);
        foreach (
            var setting in (string[])
                ["workflow.closew.default=proto", "workflow.sync::prepare.default=proto", "acl=u:2001:rwxp"]
        )
            await one.CliAsync("attr", "set", $"sys.{setting}", $"/eos/dev/s3/{Bucket}");
        await user.PutAsync(Bucket, "k", "text");
        await CopiesAsync(Key, "d1::t1");
        await one.CliAsync("evict", Key);

        Assert.Equal("GLACIER", (await user.GetObjectMetadataAsync(Bucket, "k")).StorageClass);
        await S3User.RefusedAsync("InvalidObjectState", user.ReadAsync(Bucket, "k"));
        using (var stranger = await S3User.CreateAsync(one.Node, 2002))
            await S3User.RefusedAsync("AccessDenied", stranger.RestoreObjectAsync(Bucket, "k", 1));
        Assert.Equal(HttpStatusCode.Accepted, (await user.RestoreObjectAsync(Bucket, "k", 1)).HttpStatusCode);
        Assert.True((await user.GetObjectMetadataAsync(Bucket, "k")).RestoreInProgress);
        await S3User.RefusedAsync("RestoreAlreadyInProgress", user.RestoreObjectAsync(Bucket, "k", 1));

        await File.WriteAllTextAsync(one.Node.Scratch("staged"), "text");
        await one.CliAsync("cp", one.Node.Scratch("staged"), $"{Key}?eos.injection=1");
        Assert.False((await user.GetObjectMetadataAsync(Bucket, "k")).RestoreInProgress);
        Assert.Equal("text", await user.ReadAsync(Bucket, "k"));
        Assert.Equal(HttpStatusCode.OK, (await user.RestoreObjectAsync(Bucket, "k", 1)).HttpStatusCode);
    }

    private async Task<(HttpStatusCode Status, JsonElement Body)> PostAsync(string route, object body)
    {
        using var answer = await _rest.PostAsJsonAsync($"http://{Http}/api/v1/{route}", body);
        var text = await answer.Content.ReadAsStringAsync();
        return (answer.StatusCode, text.Length > 0 ? JsonDocument.Parse(text).RootElement : default);
    }

    private async Task<string> ArchivedAsync(string name)
    {
        string[] events = ["closew", "sync::prepare", "sync::abort_prepare", "sync::offline", "sync::delete"];
        var folder = await one.FolderAsync(name, [.. events.Select(what => $"{what}.default=proto")]);
        await one.CliAsync("attr", "set", $"sys.acl=u:{TestUser.Uid}:rwxp", folder);
        await _http.PutAsync(Http, $"{folder}/f", Bytes);
        await CopiesAsync($"{folder}/f", "d1::t1");
        return $"{folder}/f";
    }

    private Task<string> CopiesAsync(string path, string copies) =>
        Eventually.Is(() => one.CliAsync("ls", "-y", path), line => line.StartsWith(copies), $"{path} is {copies}");
}
