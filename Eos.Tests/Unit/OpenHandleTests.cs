using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests write handles together with the gateway's operations and the directory rules.</summary>
public sealed class OpenHandleTests : IDisposable
{
    private const string Folder = "/eos/dev/d";
    private const string Path = $"{Folder}/f";
    private const uint User = 8;

    private readonly SimServers _servers = new(new SimRandom(1), nodes: 1);
    private OpenHandles _handles;
    private string _capability = "";

    public OpenHandleTests()
    {
        _handles = Node.Process.Handles;
        Eos.Must(h => new MakeDirectory(h, Folder, false, 0x1ff));
    }

    private NamespaceInMemory Eos => _servers.Eos;

    private SimNode Node => _servers.Nodes[0];

    private IFilesystemGate Gate => Node.Process.Gate;

    private FileRecord Info => Assert.IsType<FileInformation>(Eos.Do(h => new Inform(h, Path))).File;

    public void Dispose() => _servers.Loop.ThrowFault();

    [Theory]
    [InlineData("sys.acl", "u:8:rwx!u")]
    [InlineData("sys.acl", "u:8:rwox")]
    [InlineData("sys.forced.minsize", "3")]
    public async Task The_creator_of_a_file_can_keep_writing_despite_write_once_ACLs_or_a_min_size(
        string key,
        string value
    )
    {
        Set(key, value);
        var file = await CreateAsync("he");
        Assert.Null(await file.SyncAsync(default));
        await WriteAsync(file, 2, "llo");

        Assert.Null(await file.CloseAsync(default));
        Assert.Equal(("hello", User, 0x180u), (Stored(), Info.Owner.Uid, Info.Mode));
    }

    [Fact]
    public async Task A_file_can_stay_open_for_days_and_gets_the_mtime_of_its_last_write()
    {
        var file = await CreateAsync("a");
        await PauseAsync(TimeSpan.FromDays(3));
        await WriteAsync(file, 1, "b");
        var written = Eos.Now;
        await PauseAsync(TimeSpan.FromDays(3));

        Assert.Null(await file.CloseAsync(default));
        Assert.Equal(("ab", written), (Stored(), Info.Times.Modified));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_later_of_two_overlapping_writes_wins_even_if_its_handle_closes_first(bool truncates)
    {
        var first = await CreateAsync("abc");
        var second = await OpenAsync(h => new OpenUpdate(h, Path) { Opening = Opening.Handle });
        await WriteAsync(second, 3, "d");
        Assert.Equal("", Stored());

        Assert.Null(
            await (truncates ? second.SetLengthAsync(1, default) : second.WriteAsync(1, "x"u8.ToArray(), default))
        );
        Assert.Null(await second.CloseAsync(default));
        Assert.Null(await first.CloseAsync(default));

        Assert.Equal(truncates ? "a" : "axcd", Stored());
    }

    [Fact]
    public async Task A_corrupt_draft_fails_its_own_writer_but_not_the_next_writer()
    {
        var first = await CreateAsync(new string('a', 1000));
        var draft = Draft.NameOf(SignedCapability.Peek(_capability)!.Open);
        using (var file = Gate.Drafts.Open(draft + DraftData.Suffix)!)
            file.Free(500, 100);
        var second = await OpenAsync(h => new OpenUpdate(h, Path) { Opening = Opening.Handle });

        await WriteAsync(second, 0, "b");

        Assert.Null(await second.CloseAsync(default));
        Assert.Equal((Errno.InputOutput, "b"), ((await first.CloseAsync(default))?.Why, Stored()));
    }

    [Fact]
    public async Task An_open_that_writes_nothing_changes_nothing()
    {
        await (await CreateAsync("a")).CloseAsync(default);
        var before = Info;

        Assert.Null(
            await (await OpenAsync(h => new OpenUpdate(h, Path) { Opening = Opening.Handle })).CloseAsync(default)
        );
        Assert.Equal((before.Open, before.Times), (Info.Open, Info.Times));
    }

    [Fact]
    public async Task An_open_file_stays_writable_after_chmod_but_not_after_the_immutable_flag_is_set()
    {
        var file = await CreateAsync("a");
        Eos.Must(h => new ChangeMode(h, Folder, 0x1c0));
        Assert.Null(await file.SyncAsync(default));
        Set("sys.acl", "z:i");
        await WriteAsync(file, 0, "b");

        Assert.Equal(Errno.NotPermitted, (await file.CloseAsync(default))?.Why);
        Assert.Equal("a", Stored());
    }

    [Fact]
    public async Task An_overwritten_file_stays_readable_until_the_first_commit_then_becomes_a_version()
    {
        Set("sys.versioning", "3");
        await (await CreateAsync("old")).CloseAsync(default);
        var file = await CreateAsync("new");
        Assert.Equal("old", Stored());

        Assert.Null(await file.CloseAsync(default));
        Assert.Equal("new", Stored());
        Assert.Equal("old", Stored($"{Folder}/.sys.v#.f/{Assert.Single(Eos.Ls($"{Folder}/.sys.v#.f"))}"));
    }

    [Fact]
    public async Task A_checkpoint_is_applied_completely_or_not_at_all()
    {
        var file = await CreateAsync("a");
        foreach (var (text, counts) in new[] { ("b", false), ("c", true) })
        {
            Assert.Null(await file.BeginCheckpointAsync());
            await WriteAsync(file, file.Length, text);
            Assert.Null(await file.EndCheckpointAsync(counts));
        }
        Assert.Null(await file.BeginCheckpointAsync());
        await WriteAsync(file, 0, "d");
        await _handles.DisconnectAsync(file);

        Assert.Equal("ac", Stored());
    }

    [Fact]
    public async Task An_abandoned_all_or_nothing_upload_is_discarded_after_the_resume_timeout()
    {
        await _handles.DisconnectAsync(await CreateAsync("a", Opening.HandleAllOrNothing));
        await _handles.SweepAsync(Gate);
        Assert.Single(Gate.Drafts.List());
        await PauseAsync(2 * SimProcess.ResumeTimeout);
        await _handles.SweepAsync(Gate);

        Assert.Empty(Gate.Drafts.List());
        Assert.Null(_servers.Find(Path));
        Assert.Equal(Errno.InputOutput, (await _handles.OpenAsync(_capability, true, default)).Refusal?.Why);
    }

    [Fact]
    public async Task A_draft_does_not_expire_while_deletion_is_paused()
    {
        await _handles.DisconnectAsync(await CreateAsync("a", Opening.HandleAllOrNothing));
        await PauseAsync(2 * SimProcess.ResumeTimeout);

        Node.Process.Parts.Deletion.Set(new() { AwaitsOtherClocks = true }, null, TimeSpan.Zero);
        await _handles.SweepAsync(Gate);
        Assert.Single(Gate.Drafts.List());

        Node.Process.Parts.Deletion.Set(new(), null, TimeSpan.Zero);
        await _handles.SweepAsync(Gate);
        Assert.Empty(Gate.Drafts.List());
    }

    [Theory]
    [InlineData(Errno.Communication)]
    [InlineData(Errno.AccessDenied)]
    [InlineData(Errno.NoEntry)]
    [InlineData(Errno.Exists)]
    [InlineData(Errno.NoSpace)]
    public async Task A_rejected_commit_for_a_disconnected_client_is_retried_by_a_later_sweep(Errno why)
    {
        var file = await CreateAsync("a");
        _servers.Loss = why;
        _servers.LossProbability = 1;
        await _handles.DisconnectAsync(file);
        Assert.Equal("", Stored());
        _servers.LossProbability = 0;
        Node.Process.Report();

        await _handles.SweepAsync(Gate);
        Assert.Equal("a", Stored());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restarted_server_does_not_overwrite_newer_data_with_an_old_draft(bool replaces)
    {
        await (await CreateAsync("old")).CloseAsync(default);
        await OpenAndWriteAsync("dead");
        // Simulates a server that does not have the first handle.
        _handles = new OpenHandles(Node.Process.Parts, SimProcess.ResumeTimeout);
        await PauseAsync(TimeSpan.FromMinutes(1));
        Assert.Null(await (await OpenAndWriteAsync("again")).CloseAsync(default));

        await new OpenHandles(Node.Process.Parts, SimProcess.ResumeTimeout).SweepAsync(Gate);
        Assert.Equal("again", Stored());
        Assert.Empty(Gate.Drafts.List());

        async Task<WriteHandle> OpenAndWriteAsync(string text)
        {
            if (replaces)
                return await CreateAsync(text);
            var file = await OpenAsync(h => new OpenUpdate(h, Path) { Opening = Opening.Handle });
            await WriteAsync(file, 0, text);
            return file;
        }
    }

    [Fact]
    public async Task A_draft_survives_temporary_disk_errors()
    {
        await CreateAsync("a");
        var restarted = new OpenHandles(Node.Process.Parts, SimProcess.ResumeTimeout);
        Node.Disk.FailureProbability = 0.3;
        _servers.LossProbability = 1;
        for (var sweeps = 0; sweeps < 100; sweeps++)
            await TransferStep.Run(restarted.SweepAsync(Gate));
        Node.Disk.FailureProbability = _servers.LossProbability = 0;
        Node.Process.Report();

        await restarted.SweepAsync(Gate);
        Assert.Equal("a", Stored());
    }

    [Theory]
    [InlineData(SimDisk.Replicas)] // The appended data is synced first.
    [InlineData(".rec")]
    public async Task A_commit_is_retried_after_a_failed_fsync_and_survives_a_power_failure(string synced)
    {
        var file = await CreateAsync("old");
        Assert.Null(await file.SyncAsync(default));
        await WriteAsync(file, 1, "nes");
        Node.Disk.FailsSyncOf = synced;

        Assert.Null(await file.SyncAsync(default));
        Assert.Null(Node.Disk.FailsSyncOf);
        Node.Disk.CutPower();
        Assert.Equal("ones", Stored());
    }

    [Fact]
    public async Task A_commit_fails_permanently_and_keeps_the_old_contents_if_every_fsync_fails()
    {
        var file = await CreateAsync("old");
        Assert.Null(await file.SyncAsync(default));
        await WriteAsync(file, 1, "ne");
        _servers.Reopened += (_, _) => Node.Disk.FailsSyncOf = "";

        var refusal = await file.SyncAsync(default);
        Assert.Contains("the simulated disk says", refusal!.Text);
        Assert.Equal(refusal, await file.CloseAsync(default));
        Node.Disk.CutPower();
        Assert.Equal("old", Stored());
    }

    [Fact]
    public async Task An_expired_capability_cannot_open_a_file_and_endpoints_cannot_use_it_to_reopen()
    {
        await (await CreateAsync("a")).CloseAsync(default);
        await PauseAsync(TimeSpan.FromDays(1));
        Assert.Equal(Errno.KeyExpired, (await _handles.OpenAsync(_capability, false, default)).Refusal?.Why);

        var ask = new HandleProtocol.Reopen(Eos.Head(), _capability, Info.Id, Eos.Now, null);
        // The signing key is now the previous key.
        var keys = CapabilityKeyText.Next(new CapabilityKeys(NamespaceInMemory.Key, null));
        Assert.Equal(User, HandleHolder.Identify(ask, keys).Who.Uid);
        var byEndpoint = ask with { Head = ask.Head with { Claim = ask.Head.Claim with { Door = "unix" } } };
        Assert.NotNull(HandleHolder.Identify(byEndpoint, keys).Refusal);
        Assert.NotNull(HandleHolder.Identify(ask with { Capability = _capability + "x" }, keys).Refusal);
    }

    [Fact]
    public void Open_files_are_limited_per_client_per_user_and_per_node()
    {
        var budget = new OpenFileBudget(8, 1 << 30);
        var first = budget.Take(1, "a", 4, 0);
        Assert.Contains("this client", Assert.Throws<EosException>(() => budget.Take(1, "a", 1, 0)).Message);
        budget.Take(1, "b", 2, 0);
        Assert.Contains("user 1", Assert.Throws<EosException>(() => budget.Take(1, "c", 1, 0)).Message);
        budget.Take(2, "d", 2, 0);
        Assert.Contains("this node", Assert.Throws<EosException>(() => budget.Take(3, "e", 1, 0)).Message);

        first.Dispose();
        first.Dispose();
        budget.Take(3, "e", 4, 0);
        Assert.Throws<EosException>(() => budget.Take(4, "f", 1, 0));
    }

    [Fact]
    public void Memory_for_open_files_is_limited_per_client_and_per_node()
    {
        var budget = new OpenFileBudget(1000, 8 << 20);
        var first = budget.Take(1, "a", 1, 4 << 20);
        Assert.Contains("4 MiB of memory", Assert.Throws<EosException>(() => budget.Take(1, "a", 1, 1)).Message);
        budget.Take(2, "b", 1, 4 << 20);
        Assert.Contains("this node", Assert.Throws<EosException>(() => budget.Take(3, "c", 1, 1)).Message);
        first.Dispose();
        budget.Take(3, "c", 1, 1);
    }

    private void Set(string key, string value) =>
        Eos.Must(h => new ChangeAttributes(h, Folder, NoOptions.SetItem(key, value), "", false));

    private async Task PauseAsync(TimeSpan time)
    {
        await _servers.Loop.PauseAsync(time);
        Node.Process.Report();
    }

    private string Stored(string path = Path)
    {
        var file = _servers.Find(path)!;
        using var stored = Node.Inspector.Open(file.Id, file.Open);
        var bytes = new byte[stored.Length];
        return Encoding.ASCII.GetString(bytes, 0, stored.Read(bytes, 0));
    }

    private async Task<WriteHandle> CreateAsync(string text, Opening opening = Opening.Handle)
    {
        var file = await OpenAsync(h => new OpenWrite(h, Path, null, true, null)
        {
            Intent = new() { Opening = opening, Mode = 0x180 },
        });
        await WriteAsync(file, 0, text);
        return file;
    }

    private async Task<WriteHandle> OpenAsync(Func<Head, IRequest> open)
    {
        _capability = Assert.IsType<Redirect>(Eos.Do(open, User)).Capability;
        var (handle, refusal) = await _handles.OpenAsync(_capability, isAgain: false, default);
        Assert.Null(refusal);
        return handle!;
    }

    private static async Task WriteAsync(WriteHandle file, long at, string text) =>
        Assert.Null(await file.WriteAsync(at, Encoding.ASCII.GetBytes(text), default));
}
