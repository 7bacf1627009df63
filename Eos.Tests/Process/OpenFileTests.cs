using System.IO.Pipelines;
using System.Text;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests files that are open in .NET programs and HTTP clients, against one node.</summary>
public sealed class OpenFileTests(OneNode one) : IClassFixture<OneNode>, IAsyncLifetime
{
    private const uint User = 1234;

    private readonly EosClient _root = new(
        ClusterLink.To([one.Node.Status.Remoting], one.Node.Keytab),
        new GatewayProtocol.Claim(0, 0, "root", "here", "test"),
        TimeSpan.FromMinutes(2)
    );

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _root.DisposeAsync();

    [Fact]
    public async Task A_handle_creates_its_file_follows_a_rename_and_shares_the_file_with_another_writer()
    {
        const string first = "/eos/dev/made/for/it",
            second = "/eos/dev/made/moved";
        await using (var file = await _root.OpenAsync(first, OpenIntent.Create.WithParents().WithMode(0x180)))
        {
            await file.WriteAsync("b"u8.ToArray(), 1);
            await file.SyncAsync();
            await file.WriteAsync("a"u8.ToArray(), 0);
            await using (var other = await _root.OpenAsync(first, OpenIntent.Update))
            {
                await other.WriteAsync("c"u8.ToArray(), 2);
                await other.SyncAsync();
            }
            await _root.RenameAsync(first, second);
            await _root.PutAsync(first, new MemoryStream("another"u8.ToArray()));

            var read = new byte[10];
            Assert.Equal("abc", Encoding.ASCII.GetString(read, 0, await file.ReadAsync(read, 0)));
        }

        Assert.Equal(("abc", "another"), (await CatAsync(second), await CatAsync(first)));
        Assert.Equal(0x180u, Assert.IsType<GatewayProtocol.FileInformation>(await _root.InfoAsync(second)).File.Mode);
        Assert.Equal(Errno.Exists, await ErrnoOfAsync(_root.OpenAsync(second, OpenIntent.Create)));
    }

    [Fact]
    public async Task A_replacement_becomes_visible_at_its_first_sync_and_a_removed_file_is_stale()
    {
        const string path = "/eos/dev/replaced";
        await _root.PutAsync(path, new MemoryStream("old"u8.ToArray()));
        var file = await _root.OpenAsync(path, OpenIntent.Replace);
        await file.WriteAsync("ewer"u8.ToArray(), 1);
        await file.WriteAsync("n"u8.ToArray(), 0);
        Assert.Equal("old", await CatAsync(path));
        await file.SyncAsync();
        Assert.Equal("newer", await CatAsync(path));

        await _root.RemoveAsync(path);
        Assert.Equal(Errno.Stale, await ErrnoOfAsync(file.WriteAsync("x"u8.ToArray(), 0)));
    }

    [Fact]
    public async Task Of_two_new_files_whose_name_is_taken_before_their_sync_only_a_replacement_is_stored()
    {
        const string path = "/eos/dev/taken";
        await using var created = await _root.OpenAsync(path, OpenIntent.Create);
        await using var replacement = await _root.OpenAsync(path, OpenIntent.Replace);
        await created.WriteAsync("created"u8.ToArray(), 0);
        await replacement.WriteAsync("replacement"u8.ToArray(), 0);
        await _root.PutAsync(path, new MemoryStream("other"u8.ToArray()));

        Assert.Equal(Errno.Exists, await ErrnoOfAsync(created.SyncAsync()));
        Assert.Equal("other", await CatAsync(path));
        await replacement.SyncAsync();
        Assert.Equal("replacement", await CatAsync(path));
    }

    [Fact]
    public async Task A_create_only_user_can_keep_writing_after_a_sync_and_cannot_use_another_handle()
    {
        var folder = await FolderAsync("once");
        await one.Node.CliAsync("attr", "set", $"sys.acl=u:{User}:rwx!u", folder);
        var user = As(User);
        await using (var file = await user.OpenAsync($"{folder}/f", OpenIntent.Create))
        {
            await file.WriteAsync("a"u8.ToArray(), 0);
            await file.SyncAsync();
            await file.WriteAsync("b"u8.ToArray(), 1);
            await file.SyncAsync();
        }
        Assert.Equal("ab", await CatAsync($"{folder}/f"));
        Assert.Equal(Errno.NotPermitted, await ErrnoOfAsync(user.OpenAsync($"{folder}/f", OpenIntent.Update)));

        var ofRoot = await _root.OpenUpdateAsync($"{folder}/f", GatewayProtocol.Opening.Handle, default);
        var ofUpload = await user.OpenWriteAsync($"{folder}/g", new PutOptions());
        foreach (var capability in new[] { ofRoot.Capability, ofUpload.Capability, "none" })
            Assert.Equal(Errno.NotPermitted, await ErrnoOfAsync(user.UpdateHeldAsync(capability, 0, [], default)));
        Assert.Equal(
            Errno.NotPermitted,
            await ErrnoOfAsync(_root.UpdateHeldAsync(ofRoot.Capability[..^3] + "AAA", 0, [], default))
        );
    }

    [Theory]
    [InlineData("immutable", 1235u, "attr set sys.acl=z:i /eos/dev/immutable")]
    [InlineData("banned", 1236u, "access ban user 1236")]
    public async Task A_running_upload_is_not_committed_after_its_permission_is_revoked(
        string name,
        uint uid,
        string command
    )
    {
        var path = $"{await FolderAsync(name)}/f";
        var bytes = new Pipe();
        var upload = As(uid).PutAsync(path, bytes.Reader.AsStream(), new PutOptions(Size: 1_100_001));
        await bytes.Writer.WriteAsync(new byte[1_100_000]);
        var disk = Path.Combine(one.Node.Data, "fst");
        await Eventually.Is(
            () => Task.FromResult(Directory.GetFiles(disk, "*.part", SearchOption.AllDirectories)),
            parts => parts.Any(part => DateTime.UtcNow - File.GetLastWriteTimeUtc(part) > TimeSpan.FromSeconds(0.2)),
            "the upload has been running for a moment"
        );

        Assert.Equal(0, (await one.Node.CliAsync(command.Split(' '))).Code);
        await bytes.Writer.WriteAsync("b"u8.ToArray());
        await bytes.Writer.CompleteAsync();

        Assert.Equal(Errno.NotPermitted, await ErrnoOfAsync(upload));
        Assert.Equal(Errno.NoEntry, await ErrnoOfAsync(_root.StatAsync(path)));
    }

    private static async Task<Errno> ErrnoOfAsync(Task call) =>
        (await Assert.ThrowsAsync<EosException>(() => call)).Why;

    private EosClient As(uint uid) => _root.As(new GatewayProtocol.Claim(uid, uid, $"u{uid}", "here", "test"));

    private async Task<string> FolderAsync(string name)
    {
        await _root.MakeDirectoryAsync($"/eos/dev/{name}", mode: 0x1ff);
        return $"/eos/dev/{name}";
    }

    private async Task<string> CatAsync(string path) => (await one.Node.CliAsync("cat", path)).Output;
}
