using Eos.Fst;
using Eos.Host;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests which metadata store and filesystem id a disk belongs to, and what a write may overwrite.</summary>
public sealed class DiskOwnershipTests : IDisposable
{
    private static readonly FstProtocol.FsIdentity Identity = new(new FsId(3), "uuid-3", "host", 1, "", "", "", "");

    private readonly TemporaryFolder _folder = new();
    private readonly Store _store = new() { Id = StoreId.CreateNew() };

    private FolderDisk Disk => new(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(".eosfsid")]
    [InlineData(".eosfsuuid")]
    [InlineData(".eosstore")]
    public async Task A_missing_or_corrupt_label_file_is_rewritten(string name)
    {
        Assert.Null(await AttachAsync(_store));
        var good = await File.ReadAllBytesAsync(_folder.Of(name));
        for (var at = 0; at <= good.Length; at += 7)
        {
            var flipped = good.ToArray();
            flipped[at % good.Length] ^= 1;
            await File.WriteAllBytesAsync(_folder.Of(name), flipped);
            await IsRepairedAsync();
        }
        File.Delete(_folder.Of(name));
        await IsRepairedAsync();

        async Task IsRepairedAsync()
        {
            Assert.Equal((Identity.Id, Identity.Uuid), StoreCheck.LabelOf(_folder.Path));
            Assert.Null(await AttachAsync(_store));
            Assert.Equal(good, await File.ReadAllBytesAsync(_folder.Of(name)));
        }
    }

    [Fact]
    public async Task A_disk_is_rejected_by_every_metadata_store_except_its_own()
    {
        Assert.Null(await AttachAsync(_store));

        foreach (var other in (string?[])[StoreId.CreateNew(), StoreId.CreateUpgraded(), null])
            Assert.Equal(Errno.NoDevice, (await AttachAsync(new Store { Id = other }))?.Why);
        Assert.Null(await AttachAsync(new Store { Id = _store.Id })); // Restored from before the disk was added.
    }

    [Fact]
    public async Task A_disk_of_an_older_format_gets_the_store_id_on_upgrade_and_keeps_it_across_a_restore()
    {
        var earlier = new Store();
        var admission = earlier.AdmissionOf(Disk);
        Assert.Null(await AttachAsync(admission));
        Assert.Equal([".eosfsid", ".eosfsuuid"], _folder.Files());
        Assert.False(admission.IsOutdated);
        Assert.Equal(Errno.NoDevice, (await AttachAsync(_store))?.Why);

        Assert.Null(await earlier.Rows.ReadAsync(StoreId.Row)); // Another disk may have the id of a restored store.

        var id = earlier.Id = StoreId.CreateUpgraded();
        Assert.True(admission.IsOutdated);
        Assert.IsType<DiskAdmission.Unchanged>(await admission.UpdateLabelAsync(Identity));
        Assert.Equal(id, StoreLabel.Read(Disk)!.Store);

        var restored = new Store();
        Assert.Null(await AttachAsync(restored));
        Assert.Equal(id, await restored.Rows.ReadAsync(StoreId.Row));
    }

    [Theory]
    [InlineData("", "1 101", "1=1 101=101")]
    [InlineData("2=2", "1", "2=2")] // The node was renamed.
    [InlineData("1=101 101=1", "1 101", "1=101 101=1")] // Two disks were swapped.
    [InlineData("9=1", "1", "1=9")]
    [InlineData("1=1 101=101", "1", "1=1")]
    [InlineData("1.old=1", "1", "1=1")]
    [InlineData("1=2", "1", "1=1")] // Rejected on attach: filesystem 2 may run elsewhere.
    public void The_id_of_a_filesystem_comes_from_its_label(
        string foldersAndLabels,
        string wanted,
        string idsAndFolders
    )
    {
        using var data = DataFolder.Take(_folder.Path);
        foreach (
            var pair in foldersAndLabels.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(p => p.Split('='))
        )
            new FolderDisk(Directory.CreateDirectory(_folder.Of($"fst/{pair[0]}")).FullName).Attach(
                new FsId(uint.Parse(pair[1])),
                "uuid",
                labelled: false
            );

        var paths = NodeFilesystems.Plan(data, [.. wanted.Split(' ').Select(uint.Parse)]).OrderBy(path => path.Key);

        Assert.Equal(
            idsAndFolders,
            string.Join(' ', paths.Select(path => $"{path.Key}={Path.GetFileName(path.Value)}"))
        );
    }

    [Fact]
    public void A_write_replaces_only_an_older_generation_of_the_same_file()
    {
        var upload = FilesystemCase.Capability(1);
        var existing = FilesystemCase.Record(upload, size: 10) with { Open = new OpenId(OpSource.Fresh().Next()) };
        var copy = upload with
        {
            Operation = CapabilityOperation.Read,
            Content = upload.Content with { Size = 10, Checksum = existing.Checksum },
        };

        Assert.False(OverwriteGuard.MayReplace(existing, upload));
        Assert.False(OverwriteGuard.MayReplace(existing with { Generation = 1 }, copy));
        Assert.False(OverwriteGuard.MayReplace(existing with { Size = 11 }, copy));
        Assert.True(OverwriteGuard.MayReplace(existing, copy)); // A copy from before a conversion.
        Assert.True(OverwriteGuard.MayReplace(existing with { Size = 11 }, copy with { Generation = 1 }));
        Assert.True(OverwriteGuard.MayReplace(existing with { Size = 11, Open = copy.Open }, copy));
    }

    [Fact]
    public void Backups_on_disks_omit_filesystem_and_console_login_credentials()
    {
        const string Saved = InstanceRows.Text + InstanceRows.Saved + "name";

        Assert.Null(SecretRows.Redact("instance/v/fs:1#s3credentials", "id:secret"));
        Assert.Null(SecretRows.Redact("instance/v/console:login", "0 0 1 digest"));
        Assert.Equal("rw", SecretRows.Redact("instance/v/fs:1#configstatus", "rw"));
        Assert.Equal(
            """{"map:/a/":"/b/"}""",
            SecretRows.Redact(Saved, """{"fs:1#s3credentials":"x","map:/a/":"/b/"}""")
        );
    }

    private Task<Refusal?> AttachAsync(Store store) => AttachAsync(store.AdmissionOf(Disk));

    private async Task<Refusal?> AttachAsync(DiskAdmission admission)
    {
        var attached = await admission.AttachAsync(Identity, new FilesystemEffect.Attach(false), () =>
        {
            Disk.Attach(Identity.Id, Identity.Uuid, labelled: false);
            return Task.FromResult<object>(new Attached(default, null));
        });
        return Assert.IsType<Attached>(attached).Refusal;
    }

    private sealed class Store
    {
        public StoreRows Rows { get; } = new(new MemoryConfigurationStore());

        public string? Id { get; set; }

        public DiskAdmission AdmissionOf(FolderDisk disk)
        {
            var store = new MetadataStore(Rows, () => Id, _ => Task.CompletedTask);
            return new DiskAdmission(
                disk,
                new DiskScheduler(new()).For(IoClass.Client),
                store,
                new FileIdGuard(disk, store, Akka.Actor.ActorRefs.Nobody, null)
            );
        }
    }
}
