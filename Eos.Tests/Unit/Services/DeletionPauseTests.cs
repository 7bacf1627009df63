using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests that data is kept while automatic deletion is paused, and is deleted after the pause ends.</summary>
public sealed class DeletionPauseTests
{
    private const string B = BucketInMemory.Path;

    private static readonly DeletionPause AfterRestore = new() { IsAfterRestore = true };
    private static readonly DeletionPause AfterJump = new() { WrongClocks = [new("node1", "", 0, 0) { Jump = 99 }] };

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Memory => _bucket.Eos;

    private JobStart JobStart => new(Memory.Head(), Memory.Facts, JobOptions.OfCommand);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Retention_does_not_expire_while_deletion_is_paused(bool isAfterRestore)
    {
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Put("f", 1, (ObjectAttributes.Retention, "COMPLIANCE,1700000100000"));
        var id = _bucket.Find("f")!.VersionId();
        Memory.Now += TimeSpan.FromDays(3);

        Set(isAfterRestore ? AfterRestore : AfterJump);
        Assert.Contains("deletion is paused", Assert.IsType<Refused>(_bucket.Remove("f", id)).Text);
        Assert.Equal(Errno.NotPermitted, Memory.Refusal(h => new RemoveFile(h, $"{B}/f")));

        Set(DeletionPause.None);
        Assert.IsType<KeyProtocol.KeyFound>(_bucket.Remove("f", id));
    }

    [Fact]
    public void Old_versions_are_not_purged_while_deletion_is_paused()
    {
        Set(AfterJump);
        for (var i = 0; i < 4; i++)
            Memory.Put("/eos/dev/f", versions: 1);
        Assert.Equal(3, Memory.Ls("/eos/dev/.sys.v#.f").Count);

        Set(DeletionPause.None);
        Memory.Put("/eos/dev/f", versions: 1);
        Assert.Single(Memory.Ls("/eos/dev/.sys.v#.f"));
    }

    [Theory]
    [InlineData(true, 4)]
    [InlineData(false, 1)]
    public void A_rename_purges_merged_versions_only_if_deletion_is_not_paused(bool isPaused, int versions)
    {
        Memory.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        foreach (var name in "fffgg")
            Memory.Put($"/eos/dev/d/{name}", versions: 9);
        Memory.Must(h => new ChangeAttributes(h, "/eos/dev/d", NoOptions.Add("sys.versioning", "1"), "", false));

        Set(isPaused ? AfterJump : DeletionPause.None);
        Memory.Must(h => new Rename(h, "/eos/dev/d/f", "/eos/dev/d/g", true));

        Assert.Equal(versions, Memory.Ls("/eos/dev/d/.sys.v#.g").Count);
    }

    [Fact]
    public void A_planned_expiry_removes_nothing_once_deletion_is_paused()
    {
        Memory.Must(h => new MakeDirectory(h, $"{B}/d", false, null));
        Memory.Put($"{B}/f");
        var entries = Memory.State(_bucket.Record.Id).Entries;
        var file = (FileEntry)entries.Find("f")!;
        var empty = Memory.State(((ChildEntry)entries.Find("d")!).Id).Self!;
        var item = new SourceItem(file.File.Id, _bucket.Record.Id, file)
        {
            Walked = new(EosPath.ParseUnchecked(B), _bucket.Record, NoOptions, IsEmpty: false),
        };

        Set(AfterJump);
        Assert.Equal(DeletionPause.Refusal, Run(new ExpiryJob(item, JobStart)));
        Assert.Equal(
            DeletionPause.Refusal,
            Run(new EmptyDirectoryJob(new(EosPath.ParseUnchecked($"{B}/d"), empty, NoOptions, true), JobStart))
        );
        Assert.Equal(2, Memory.Ls(B).Count);

        Refusal? Run(Operation job) => JobResult.Of(Memory.Do(job.RunAsync)).Failure;
    }

    [Fact]
    public void Health_says_after_a_restore_that_changed_files_need_the_salvage() =>
        Assert.Matches(
            "newer on disk .* cannot be updated until you run 'eos ns salvage'",
            Assert.Single(DeletionVerbs.Problems(AfterRestore)).Advice
        );

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void An_archived_file_keeps_its_disk_copy_only_after_a_restore(bool isAfterRestore, int copies)
    {
        Memory.Instance.Set("global", "/config/eosdev/space/default#filearchivedgc", "on");
        Memory.Put("/eos/dev/f");
        Set(isAfterRestore ? AfterRestore : AfterJump);

        var version = TapeCopy.VersionOf(Record());
        Memory.Must(h => new WorkflowProtocol.CauseEvent(h, "/eos/dev/f", "default", WorkflowNames.Archived, version));

        Assert.True(Record().IsOnTape());
        Assert.Equal(copies, Record().Content.Locations.Length);

        FileRecord Record() => Assert.IsType<FileInformation>(Memory.Do(h => new Inform(h, "/eos/dev/f"))).File;
    }

    [Theory]
    [InlineData(true, "repair health drain groupdrain clone fsck inspector")]
    [InlineData(
        false,
        "repair health drain groupdrain clone converter fsck balancer groupbalancer geobalancer inspector"
    )]
    public void Repair_and_drains_continue_while_deletion_is_paused(bool isAfterRestore, string running) =>
        Assert.Equal(
            running.Split(' '),
            from service in ServiceTable.IndexedFileServices(TimeSpan.Zero)
            where (isAfterRestore ? AfterRestore : AfterJump).Allows(service.GetType())
            select service.Name
        );

    [Fact]
    public void The_recycle_bin_cleaner_removes_nothing_while_deletion_is_paused()
    {
        var bin = NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle/");
        Memory.Must(h => new ChangeAttributes(h, "/eos/dev", bin, "", false));
        Memory.Put("/eos/dev/f");
        Memory.Must(h => new RemoveFile(h, "/eos/dev/f"));
        Memory.Now += TimeSpan.FromDays(3000);

        Set(AfterJump);
        Assert.StartsWith("removed 0 bulk deletions and 0 ", Clean());
        Set(DeletionPause.None);
        Assert.StartsWith("removed 0 bulk deletions and 1 ", Clean());

        string Clean() =>
            Assert.IsType<Report>(Memory.Do(h => new Administer(h, "recycle", "clean", [], NoOptions))).Lines[0];
    }

    [Fact]
    public void After_a_restore_a_directory_neither_retries_deletions_nor_expires_uploads()
    {
        Memory.Put($"{B}/f");
        var ordered = new List<FileId>();
        Memory.Deleting = order => ordered.AddRange(order.Files);
        Set(AfterRestore);
        Memory.Must(h => new RemoveFile(h, $"{B}/f"));
        Assert.IsType<Redirect>(Memory.Do(h => new OpenWrite(h, $"{B}/g", 1, true, null)));
        var directory = Memory.State(_bucket.Record.Id);
        var later = new Facts(Memory.Now + TimeSpan.FromDays(30), DirectoryModel.Settings);

        var paused = DirectoryRules.Tick(directory, later with { DeletionPause = AfterRestore }, default);
        var released = DirectoryRules.Tick(directory, later, default);

        Assert.Equal((0, 0), (paused.Events.Length, paused.Effects.Length));
        Assert.Equal((1, 1), (released.Events.Length, released.Effects.Length));
        var question = new FstProtocol.WhoOwns(
            _bucket.Record.Id,
            default,
            new(1),
            [new(Assert.Single(ordered), default)]
        );
        var answer = Assert.IsType<FstProtocol.Owned>(Memory.Tell(question));
        Assert.True(answer.IsDeletionPaused);
        Assert.True(answer.IsAfterRestore);
    }

    [Fact]
    public void After_a_restore_repair_does_not_drop_surplus_replicas()
    {
        Memory.Put($"{B}/f");
        Memory.AddFilesystem(2);
        var file = Entry().File;
        var (from, to) = (file.Content.Locations[0], new FsId(2));
        Memory.Damage(_bucket.Record.Id, s =>
            s with
            {
                Entries = s.Entries.Set(Entry() with { File = file.WithLocations([from, to]) }),
            }
        );
        foreach (var row in IndexRules.RowsOf(Memory.State(_bucket.Record.Id)))
            Memory.DamageRows(_bucket.Record.Id, row);

        Set(AfterRestore);
        Assert.Equal(DeletionPause.Refusal, Repair());
        Assert.Equal(2, Entry().File.Content.Locations.Length);

        Set(DeletionPause.None);
        Assert.Null(Repair());
        Assert.Single(Entry().File.Content.Locations);

        FileEntry Entry() => (FileEntry)Memory.State(_bucket.Record.Id).Entries.Find("f")!;

        Refusal? Repair() =>
            JobResult.Of(Memory.Do(new RepairJob(new(file.Id, _bucket.Record.Id, Entry()), JobStart).RunAsync)).Failure;
    }

    [Fact]
    public void A_node_without_a_gateway_pauses_expiry_while_its_own_clock_has_jumped()
    {
        var (gate, clock) = (new DeletionGate(), SystemClock.Instance);
        gate.WatchOwnClock(clock.Now, TimeSpan.FromSeconds(30));

        Assert.False(gate.PauseAt(clock.Now + TimeSpan.FromDays(30)).Allows(DeletionKind.Expiry));
        Assert.True(gate.PauseAt(clock.Now).Allows(DeletionKind.Expiry));
    }

    private void Set(DeletionPause pause) => Memory.DeletionGate.Set(pause, null, TimeSpan.Zero);
}
