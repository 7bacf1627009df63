using Eos.Client;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Kernel;
using static Eos.Tests.Cluster.SharedInstance;

namespace Eos.Tests.Cluster;

/// <summary>Tests readers that ask the gateway again after their file has changed.</summary>
[Collection(ApplicationsCollection.Name)]
public sealed class ResumedReadTests(SharedInstance instance)
{
    private static readonly byte[] Old = Bytes(300_000);

    private EosClient Files => instance.Files;

    [Fact]
    public async Task A_download_of_an_earlier_version_survives_appends_but_no_overwrite()
    {
        var path = await StoreAsync();
        var file = new FileSnapshot(Files, path, ((GatewayProtocol.FileInformation)await Files.InfoAsync(path)).File);
        await WriteAsync(path, Old.Length);
        await WriteAsync(path, Old.Length + 100);

        var (whole, rest) = (new MemoryStream(), new MemoryStream());
        await file.CopyToAsync(whole, null, default);
        await file.CopyToAsync(rest, new ByteRange(1000, null), default);
        Assert.Equal(Old, whole.ToArray());
        Assert.Equal(Old[1000..], rest.ToArray());

        await WriteAsync(path, 0);
        Assert.Equal(Errno.Stale, await ErrnoOfAsync(() => file.CopyToAsync(Stream.Null, null, default)));
    }

    [Fact]
    public async Task A_copy_gets_what_it_has_listed_unless_those_bytes_have_changed()
    {
        var path = await StoreAsync();
        var entry = await Files.StatAsync(path);
        await WriteAsync(path, Old.Length);

        var copy = new MemoryStream();
        await CopyAsync(copy);
        Assert.Equal(Old, copy.ToArray());

        await WriteAsync(path, 0);
        var partial = new MemoryStream();
        Assert.Equal(Errno.TryAgain, await ErrnoOfAsync(() => CopyAsync(partial)));
        Assert.True(partial.Length < Old.Length);

        Task CopyAsync(Stream to) => Files.GetListedAsync(path, (entry.Size, entry.Checksum), to, null, null, default);
    }

    [Fact]
    public async Task A_provider_reads_what_it_has_listed_after_appends_but_not_after_an_overwrite()
    {
        var path = await StoreAsync();
        await WriteAsync(path, Old.Length);
        var listed = new Hosting.EosFileProvider(Files, path[..path.LastIndexOf('/')])
            .GetDirectoryContents("/")
            .Single();
        await WriteAsync(path, Old.Length + 100);

        var copy = new MemoryStream();
        await CopyAsync(copy);
        Assert.Equal([.. Old, .. Bytes(100, seed: 2)], copy.ToArray());

        await WriteAsync(path, 0);
        Assert.Equal(Errno.Stale, await ErrnoOfAsync(() => CopyAsync(Stream.Null)));

        async Task CopyAsync(Stream to)
        {
            await using var stream = listed.CreateReadStream();
            await stream.CopyToAsync(to);
        }
    }

    [Fact]
    public async Task An_XRootD_client_can_reopen_a_file_after_appends_but_not_after_an_overwrite()
    {
        var path = await StoreAsync();
        var first = await Files.OpenReadAsync(path, excluded: []);
        var pinned = RootPath.Parse(
            $"{path}?{RedirectKeys.Version}={PinnedReads.VersionOf(first)}"
                + $"&{RedirectKeys.Generation}={PinnedReads.GenerationOf(first)}"
        );

        await WriteAsync(path, Old.Length);
        Assert.Equal(first.Size + 100, (await PinnedReads.OpenAtGatewayAsync(Files, pinned, [], default)).Size);

        await WriteAsync(path, 0);
        Assert.Equal(Errno.Stale, await ErrnoOfAsync(() => PinnedReads.OpenAtGatewayAsync(Files, pinned, [], default)));
    }

    private async Task<string> StoreAsync()
    {
        var path = $"{await instance.NewDirectoryAsync()}/log";
        await Files.PutAsync(path, new MemoryStream(Old));
        return path;
    }

    private async Task WriteAsync(string path, long offset)
    {
        await using var file = Files.Open(path);
        await file.WriteAsync(Bytes(100, seed: 2), offset);
        await file.SyncAsync();
    }

    private static async Task<Errno> ErrnoOfAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<EosException>(call)).Why;
}
