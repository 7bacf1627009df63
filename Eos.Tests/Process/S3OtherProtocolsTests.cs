using System.Net;
using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>A bucket as other protocols and hand-written requests meet it.</summary>
[Collection(nameof(S3Test))]
public sealed class S3OtherProtocolsTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task File_protocols_list_only_current_files_and_LRU_leaves_the_versions()
    {
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        var first = await Ann.PutAsync(B, "doc", "first");
        var second = await Ann.PutAsync(B, "doc", "second");
        await Ann.DeleteObjectAsync(B, "deleted");
        await MustAsync("attr", "set", "sys.acl=u:99:rwx", Folder);

        using var propfind = new HttpRequestMessage(new("PROPFIND"), $"http://{Node.Status.Values["dav"]}{Folder}/");
        propfind.Headers.Add("Depth", "1");
        using var listing = await Http.SendAsync(propfind);
        Assert.Equal(HttpStatusCode.MultiStatus, listing.StatusCode);
        Assert.DoesNotContain(".sys.", await listing.Content.ReadAsStringAsync());
        Assert.Equal("doc\n", await Http.GetStringAsync($"http://{Node.Status.Http}{Folder}/"));

        await MustAsync("attr", "set", "sys.lru.expire.match=*:0s", Folder);
        await MustAsync("space", "config", "default", "space.lru.interval=1");
        await MustAsync("space", "config", "default", "space.lru=on");
        await Eventually.Is(() => Ann.KeysAsync(B), keys => !keys.Any(), "LRU has removed the current file");
        await MustAsync("space", "config", "default", "space.lru=off");
        Assert.Equal("first", await Ann.ReadAsync(B, "doc", first.VersionId));
        Assert.Equal("second", await Ann.ReadAsync(B, "doc", second.VersionId));
    }
}
