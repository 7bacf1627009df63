using System.Text;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Runs a mount's commits of a series against a real gateway, directory and data ports.</summary>
public sealed class MountSeriesTests : IAsyncLifetime
{
    private const string Folder = "/eos/dev/d";
    private const string Path = $"{Folder}/f";
    private const uint User = 1001;

    private readonly StringBuilder _expected = new("old");
    private StripedInstance _instance = null!;
    private MountedFile _file = null!;
    private EosClient _writer = null!;

    private EosClient Root => _instance.Client;

    public async Task InitializeAsync()
    {
        _instance = await StripedInstance.StartAsync(2);
        await Root.AskAsync<Done>(head => new MakeDirectory(head, Folder, false, 0x1ff), default);
        await SetAsync("sys.forced.layout", "replica");
        await SetAsync("sys.forced.nstripes", "2");
        _writer = _instance.Connect(new Claim(User, User, "user", "here", "test"));
        await _writer.PutAsync(Path, new MemoryStream("old"u8.ToArray()));
        _file = await MountedFile.OpenAsync(_writer, Folder, "f");
    }

    public async Task DisposeAsync()
    {
        _file.Dispose();
        await _instance.DisposeAsync();
    }

    [Fact]
    public async Task A_series_stores_each_write_once_and_returns_its_delegation_after_a_pause()
    {
        await BeginSeriesAsync();
        for (var write = 0; write < 30; write++)
            await WriteAsync(write / 5 % 2 == 0 ? null : write % 3, (char)('A' + write));
        await BeginSeriesAsync();
        Assert.NotNull((await FindAsync()).Opened?.Delegation);

        _file.Clock.Advance(TimeSpan.FromMilliseconds(100));
        Assert.True(_file.Open.Hold.NeedsCheck);
        await _file.RunAsync(file => file.Hold.CheckDelegationAsync());

        Assert.Null((await FindAsync()).Opened?.Delegation);
        Assert.Equal($"{_expected}", await ReadAsync());
    }

    [Fact]
    public async Task A_reader_gets_the_write_that_was_buffered_in_a_series()
    {
        await BeginSeriesAsync();
        await _file.WriteAsync(null, "buffered");
        var reading = ReadAsync();
        await Eventually.Is(FindAsync, file => file.Opened is { IsRecalled: true }, "the delegation is recalled");

        await _file.SyncAsync();

        Assert.Equal($"{_expected}buffered", await reading);
        await _file.WriteAsync(null, "shared");
        Assert.True(_file.Open.Hold.WritesThrough);
    }

    [Fact]
    public async Task The_immutable_flag_fails_the_next_sync_which_succeeds_once_the_flag_is_gone()
    {
        await BeginSeriesAsync();
        await _file.WriteAsync(null, "late");
        await SetAsync("sys.acl", "z:i");

        Assert.Equal(Errno.NotPermitted, (await Assert.ThrowsAsync<EosException>(_file.SyncAsync)).Why);
        Assert.Equal((ulong)_expected.Length, (await FindAsync()).Content.Size);

        await SetAsync("sys.acl", "z:rwx");
        await _file.SyncAsync();
        Assert.Equal($"{_expected}late", await ReadAsync());
    }

    [Fact]
    public async Task An_access_rule_fails_the_next_sync()
    {
        await BeginSeriesAsync();
        await _file.WriteAsync(null, "late");
        await Root.AdministerAsync("access", "allow", ["host", "elsewhere"]);
        await FindAsync(); // The view of the directories follows the gateway's.

        await Assert.ThrowsAsync<EosException>(_file.SyncAsync);

        Assert.Equal((ulong)_expected.Length, (await FindAsync()).Content.Size);
    }

    /// <summary>Appends until a commit has opened the next update. A slow one may find its grant expired.</summary>
    private async Task BeginSeriesAsync()
    {
        for (var write = 0; write == 0 || !_file.Open.Series.IsActive; write++)
        {
            Assert.InRange(write, 0, 100);
            await WriteAsync(null, 's');
        }
    }

    private async Task WriteAsync(int? offset, char character)
    {
        await _file.WriteAsync(offset, $"{character}");
        await _file.SyncAsync();
        if (offset is { } at)
            _expected[at] = character;
        else
            _expected.Append(character);
    }

    private Task<Done> SetAsync(string key, string value) =>
        Root.AskAsync<Done>(head => new ChangeAttributes(head, Folder, NoOptions.Add(key, value), "", false), default);

    private async Task<Api.FileRecord> FindAsync() =>
        (await Root.AskAsync<FileInformation>(head => new Inform(head, Path), default)).File;

    private async Task<string> ReadAsync()
    {
        using var bytes = new MemoryStream();
        await Root.GetAsync(Path, bytes);
        return Encoding.ASCII.GetString(bytes.ToArray());
    }
}
