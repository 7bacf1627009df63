using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Gateway;

public sealed class RecentUploadTests : SyncDeviceFixture
{
    private static readonly FileTraits Original = FileTraits.Of(5, 100, "old.txt");

    private readonly HashSet<string> _stored = [],
        _closed = [];

    [Theory]
    [InlineData("/home/z/new name.TXT", "6:101", true)]
    [InlineData("/home/a/old.md", "6:101", true)]
    [InlineData("/home/a/old (conflicted copy 2027-01-01 120000).md", "6:101", true)]
    [InlineData("/home/a/old.txt.bak", "6:101", true)]
    [InlineData("/home/a/new.md", "5:100", true)]
    [InlineData("/home/a.txt/new.md", "5:101", false)]
    [InlineData("/home/a/new.md", "", false)]
    public async Task An_upload_is_closed_if_it_resembles_the_original(string path, string version, bool isClosed)
    {
        await UploadAsync(path, version);

        await Device.RecentUploads.CloseAsync([Original], CloseAsync);

        Assert.Equal(isClosed, _closed.Contains(path));
    }

    [Fact]
    public void Empty_files_hidden_files_and_unknown_traits_do_not_resemble_each_other()
    {
        Assert.False(new FileTraits(Name: ".env").Resembles(new(Name: ".gitignore")));
        Assert.False(FileTraits.Of(0, 100, "").Resembles(FileTraits.Of(0, 100, "new")));
        Assert.False(new FileTraits().Resembles(new()));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task Only_uploads_of_this_sync_and_the_previous_one_are_closed(int syncs, bool isClosed)
    {
        await UploadAsync("/home/new.txt");
        await PassSyncsAsync(syncs);

        await Device.RecentUploads.CloseAsync([Original], CloseAsync);

        Assert.Equal(isClosed, _closed.Count > 0);
    }

    [Theory]
    [InlineData("/home/a/new.txt", "/home/final.txt", "/home/final.txt")]
    [InlineData("/home/a", "/home/b", "/home/b/new.txt")]
    [InlineData("/home/a/new.txt", null, null)]
    [InlineData("/home/a", null, null)]
    public async Task An_upload_follows_moves_and_ends_with_its_deletion(string from, string? to, string? closed)
    {
        await UploadAsync("/home/a/new.txt");
        await UploadAsync("/home/ab/new.txt");

        await Device.RecentUploads.MoveAsync(from, to, isFolder: from == "/home/a");
        _stored.UnionWith(["/home/final.txt", "/home/b/new.txt"]);
        await Device.RecentUploads.CloseAsync([Original], CloseAsync);

        Assert.True(_closed.Remove("/home/ab/new.txt"));
        Assert.Equal(closed, _closed.SingleOrDefault());
    }

    [Fact]
    public async Task The_uploads_of_another_laptop_stay_open()
    {
        await UploadAsync("/home/new.txt");
        Password = await AddPasswordAsync();

        await Device.RecentUploads.CloseAsync([Original], CloseAsync);

        Assert.Empty(_closed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_upload_is_closed_once_when_it_ends_or_at_the_next_sync(bool isNodeKilled)
    {
        Assert.False(await Device.RecentUploads.AddAsync("/home/new.txt", ""));
        await Device.RecentUploads.CloseAsync([Original], CloseAsync);
        _stored.Add("/home/new.txt");
        Assert.Empty(_closed);

        if (isNodeKilled)
        {
            Node = new(this, this);
            await PassSyncsAsync(1);
        }
        else
            await Device.RecentUploads.FinishAsync("/home/new.txt", CloseAsync);

        Assert.True(_closed.Remove("/home/new.txt"));
        await PassSyncsAsync(1);
        Assert.Empty(_closed);
    }

    [Fact]
    public async Task A_failed_close_is_finished_at_the_next_sync()
    {
        await UploadAsync("/home/new.txt");

        await Assert.ThrowsAsync<EosException>(() =>
            Device.RecentUploads.CloseAsync([Original], _ => throw new EosException(Errno.TryAgain, "timeout"))
        );
        await PassSyncsAsync(1);

        Assert.Equal(["/home/new.txt"], _closed);
    }

    [Fact]
    public async Task The_retries_of_a_private_upload_are_private_until_it_expires()
    {
        await Device.RecentUploads.MarkPrivateAsync("/home/new.txt");
        await PassSyncsAsync(10);
        Assert.True(await Device.RecentUploads.AddAsync("/home/new.txt", "1:1"));

        Now += RecentUploads.Lifetime;
        Assert.False(await Device.RecentUploads.AddAsync("/home/new.txt", "1:1"));
    }

    private async Task UploadAsync(string path, string version = "")
    {
        Assert.False(await Device.RecentUploads.AddAsync(path, version));
        _stored.Add(path);
        await Device.RecentUploads.FinishAsync(path, CloseAsync);
    }

    private async Task PassSyncsAsync(int count)
    {
        for (var sync = 0; sync < count; sync++)
            await Device.RecentUploads.CountSyncAsync(CloseAsync);
    }

    private Task<bool> CloseAsync(string path)
    {
        if (_stored.Contains(path))
            _closed.Add(path);
        return Task.FromResult(_stored.Contains(path));
    }
}
