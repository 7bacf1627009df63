using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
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

    private void Set(DeletionPause pause) => Memory.DeletionGate.Set(pause, null, TimeSpan.Zero);
}
