using System.Net;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Cluster;

/// <summary>Tests what data servers store and serve for snapshots.</summary>
public sealed class SnapshotDataTests(ServiceInstance instance) : IClassFixture<ServiceInstance>, IDisposable
{
    private readonly HttpClient _http = DirectHttp.Client(Eventually.Timeout);
    private TestSpace _space = null!;
    private byte[] _old = [];

    private string Live => _space.PathOf("f");

    private string Old => _space.PathOf($".snap/{_space.Name}/f");

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData(5000)]
    [InlineData(1_300_000)]
    public async Task A_snapshot_shows_only_its_prefix_after_an_append_a_move_a_conversion_and_an_overwrite(int size)
    {
        var file = await BeginAsync("replica", size);
        var before = await instance.Client.OpenReadAsync(Old, []);
        await _space.AppendAsync("f");
        Assert.Equal(file.Id, (await HolderAsync()).File);
        await AssertShowsOldAsync();

        var spare = _space.Filesystems.Except(file.Content.Locations).First();
        await instance.MustAsync($"file move {Live} {file.Content.Locations[0]} {spare}");
        await AssertLineageAsync();
        await instance.MustAsync("convert config set status=on");
        await instance.MustAsync($"file convert {Live} rs:2+1");
        await Eventually.Is(() => _space.RecordAsync("f"), now => now.Content.Layout.IsCoded, "it is converted");
        await AssertLineageAsync();
        await AssertShowsOldAsync();

        await WriteAsync(0);
        Assert.NotEqual(file.Id, (await HolderAsync()).File);
        await AssertShowsOldAsync();

        async Task AssertShowsOldAsync()
        {
            var got = new MemoryStream();
            await instance.Client.GetAsync(Old, got);
            Assert.Equal(_old, got.ToArray());
            Assert.Equal(file.Content.Checksum, (await _space.RecordAsync($".snap/{_space.Name}/f")).Content.Checksum);
            var url = (await instance.Client.OpenReadAsync(Old, [])).Url;
            foreach (var one in (Uri[])[before.Url, url, new($"{url}&{FstProtocol.ChainQuery}=0")])
            {
                Assert.Equal(_old, await _http.GetByteArrayAsync(one));
                using var beyond = new HttpRequestMessage(HttpMethod.Get, one)
                {
                    Headers = { Range = new(size, null) },
                };
                using var response = await _http.SendAsync(beyond);
                Assert.Equal(HttpStatusCode.RequestedRangeNotSatisfiable, response.StatusCode);
            }
        }

        async Task AssertLineageAsync()
        {
            foreach (var fs in (await _space.RecordAsync("f")).Content.Locations)
                await Eventually.True(
                    () => RecordOn(fs, file.Id)?.Lineage == PreservedName.Of(file),
                    "it has the lineage"
                );
        }
    }

    [Theory]
    [InlineData("replica")]
    [InlineData("rs:2+1")]
    public async Task A_download_continues_in_the_copy_when_the_live_file_is_overwritten(string layout)
    {
        var file = await BeginAsync(layout, 5000, holeBytes: 40_000_000);
        await using var download = await _http.GetStreamAsync((await instance.Client.OpenReadAsync(Old, [])).Url);
        await WriteAsync(_old.Length - 2);
        var got = new MemoryStream();
        await download.CopyToAsync(got);
        Assert.Equal(HttpFiles.Sum(_old), HttpFiles.Sum(got.ToArray()));

        // The disks are smaller than the file, so the copy fits only with its holes.
        var copy = await HolderAsync();
        Assert.Equal(file.Content.Locations.Order(), copy.Locations.Order());
        foreach (var fs in copy.Locations)
            await Eventually.True(
                () =>
                    RecordOn(fs, copy.File) is { } record
                    && record.Size - record.Blocks!.Holes.BytesSavedIn(record.Size) < 600_000,
                "the copy has holes"
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_append_can_neither_overwrite_nor_cut_stored_bytes(bool cuts)
    {
        await BeginAsync("replica", 5000);
        var append = await instance.Client.AskAsync<GatewayProtocol.Redirect>(
            head => new GatewayProtocol.OpenUpdate(head, Live) { FirstOffset = 5000 },
            default
        );
        var body = new MemoryStream();
        await (
            cuts
                ? UpdateFrames.WriteLengthAsync(body, 4999, default)
                : UpdateFrames.WriteAsync(body, 4999, new byte[2], default)
        );
        body.Position = 0;

        var error = await Assert.ThrowsAsync<TransferFault>(() =>
            instance.Client.DataPorts.PatchAsync(append, body, default)
        );
        Assert.Equal(Errno.Invalid, error.Why);
        await _space.VerifyContentsAsync();
    }

    [Fact]
    public async Task A_handle_can_append_and_then_overwrite_in_one_sync()
    {
        await BeginAsync("replica", 5000);
        await WriteAsync(5000, 0);

        Assert.Equal((byte[])[7, .. _old[1..], 7], await ReadAsync(Live));
        Assert.Equal(_old, await ReadAsync(Old));
    }

    /// <summary>Creates a file and a snapshot of it.</summary>
    /// <param name="holeBytes">The length of a hole before an additional last byte, or 0 for neither.</param>
    private async Task<FileRecord> BeginAsync(string layout, int size, int holeBytes = 0)
    {
        _space = await instance.NewSpaceAsync(layout, hasPacks: true, [0, 1, 2]);
        _space.Filesystems.ForEach(fs => instance.VolumeOf(fs).HoleBytes = 2 * holeBytes);
        await _space.PutAsync("f", size);
        if (holeBytes > 0)
            await WriteAsync(size + holeBytes);
        _old = await ReadAsync(Live);
        await instance.MustAsync("snapshot schedule /eos/dev off");
        await instance.MustAsync("snapshot enable /eos/dev --limit=0"); // The test disks are very small.
        await instance.MustAsync($"snapshot include {_space.Directory}");
        await instance.MustAsync($"snapshot create /eos/dev {_space.Name}");
        return await _space.RecordAsync("f");
    }

    private async Task WriteAsync(params int[] offsets)
    {
        await using var file = await instance.Client.OpenAsync(Live, OpenIntent.Update);
        foreach (var offset in offsets)
            await file.WriteAsync(new byte[] { 7 }, offset);
        await file.SyncAsync();
    }

    private async Task<byte[]> ReadAsync(string path) =>
        await _http.GetByteArrayAsync((await instance.Client.OpenReadAsync(path, [])).Url);

    private async Task<Capability> HolderAsync() =>
        SignedCapability.Peek((await instance.Client.OpenReadAsync(Old, [])).Capability)!;

    private ReplicaRecord? RecordOn(FsId fs, FileId file) => ((IDisk)instance.DiskOf(fs)).FindRecord(file);
}
