using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Runs every way of removal under every setting, and finds out what has become of the entry.</summary>
public sealed class RemovalTableTests
{
    /// <summary>The settings "versions", "enabled" and "suspended" have a bin too, to show which rule wins.</summary>
    private const string Table = """
        way           plain  bin   wrong-bin  versions  enabled     suspended   snapshot
        rm            gone   bin   rejected   bin       s3+marker   bin         preserved
        rm-forced     gone   gone  gone       gone      gone        gone        preserved
        rm-temporary  gone   gone  gone       gone      s3+marker   gone        preserved
        rm-backup     gone   bin   rejected   version   s3+marker   bin         preserved
        rmdir         gone   gone  gone       gone      gone        gone        gone
        rmdir-mount   gone   bin   gone       bin       bin         bin         gone
        rm-r          gone   bin   rejected   bin       s3+marker   bin         preserved
        rm-r-above    gone   bin   rejected   bin       s3+marker   bin         preserved
        rm-r-forced   gone   gone  gone       gone      gone        gone        preserved
        rename-over   gone   bin   rejected   version   s3          bin         preserved
        upload-over   gone   gone  gone       version   s3          gone        preserved
        s3-put        gone   gone  gone       version   s3          gone        preserved
        s3-delete     gone   bin   rejected   bin       s3+marker   bin+marker  preserved
        s3-delete-id  gone   bin   rejected   bin       gone        gone        preserved
        lifecycle     gone   bin   rejected   bin       s3+marker   bin+marker  preserved
        lru           gone   bin   rejected   bin       s3+marker   bin         preserved
        """;

    private const string Bin = "/eos/dev/proc/recycle";
    private const string Above = $"{BucketInMemory.Path}/above";
    private const string Folder = $"{Above}/d";

    /// <summary>The name of a database's journal, which counts as temporary only if the client says so.</summary>
    private const string Name = "f-journal";
    private const string Key = $"above/d/{Name}";
    private const string Target = $"{Folder}/{Name}";
    private const uint Owner = BucketInMemory.Owner;

    /// <summary>The size that identifies the removed file.</summary>
    private const ulong Size = 77;

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Memory => _bucket.Eos;

    public static TheoryData<string, string, string> Cases()
    {
        var rows = Table.Split('\n').Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();
        var cases = new TheoryData<string, string, string>();
        foreach (var row in rows.Skip(1))
            for (var column = 1; column < row.Length; column++)
                cases.Add(row[0], rows[0][column], row[column]);
        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_way_and_the_setting_determine_the_fate(string way, string setting, string fate)
    {
        Memory.Must(h => new MakeDirectory(h, Folder, true, null), Owner);
        if (way is "rmdir" or "rmdir-mount")
            Memory.Must(h => new MakeDirectory(h, Target, false, null), Owner);
        else
            Memory.Put(Target, Owner, Size);
        Configure(setting);

        var answer = Remove(way);

        Assert.Equal(fate, FindFate());
        var error = answer switch
        {
            Refused refused => refused.Why,
            JobResult job => job.Failure?.Why ?? Errno.None,
            TreeDone(_, _, _, _, var why) => why,
            _ => Errno.None,
        };
        var keepsDirectory = way is "rm-r" or "rm-r-above" && setting == "enabled";
        var otherwise = keepsDirectory ? Errno.NotEmpty : Errno.None;
        Assert.Equal(fate == "rejected" ? Errno.NoDevice : otherwise, error);
    }

    [Fact]
    public void A_tree_without_a_bin_of_its_own_uses_that_of_its_parent()
    {
        Memory.Must(h => new MakeDirectory(h, Folder, true, null), Owner);
        Memory.Put(Target, Owner, Size);
        Set(Above, RecycleBin.Key, Bin);

        Remove("rm-r");

        Assert.Equal("bin", FindFate());
    }

    private void Configure(string setting)
    {
        if (setting is not ("plain" or "snapshot"))
            Set(Folder, RecycleBin.Key, setting == "wrong-bin" ? "/elsewhere" : Bin);
        if (setting == "versions")
            Set(Folder, "sys.versioning", "3");
        if (setting == "snapshot")
            new SnapshotsInMemory(Memory, BucketInMemory.Path).Enable().Create("before");
        if (Enum.TryParse<BucketVersioning>(setting, ignoreCase: true, out var versioning))
        {
            _bucket.Configure(ObjectAttributes.Versioning, $"{versioning}");
            _bucket.Versioning = versioning;
        }
    }

    private void Set(string path, string key, string value) =>
        Memory.Must(h => new ChangeAttributes(h, path, NoOptions.Add(key, value), "", false));

    private IFinal Remove(string way) =>
        way switch
        {
            "rm" => Memory.Do(h => new RemoveFile(h, Target), Owner),
            "rm-forced" => Memory.Do(h => new RemoveFile(h, Target) { IsForced = true }),
            "rm-temporary" => Memory.Do(h => new RemoveFile(h, Target) { IsTemporary = true }, Owner),
            "rm-backup" => SaveAsAnEditor(),
            "rmdir" => Memory.Do(h => new RemoveDirectory(h, Target), Owner),
            "rmdir-mount" => Memory.Do(h => new RemoveDirectory(h, Target) { IsRecycled = true }, Owner),
            "rm-r" => Memory.Do(h => new RemoveTree(h, Folder), Owner),
            "rm-r-above" => Memory.Do(h => new RemoveTree(h, Above), Owner),
            "rm-r-forced" => Memory.Do(h => new RemoveTree(h, Folder) { IsForced = true }),
            "rename-over" => RenameOver(),
            "upload-over" => UploadOver(),
            "s3-put" => _bucket.TryPut(Key, 1),
            "s3-delete" => _bucket.Remove(Key),
            "s3-delete-id" => _bucket.Remove(Key, ObjectAttributes.NullVersion),
            "lifecycle" => ExpireByLifecycle(),
            "lru" => ExpireByLru(),
            _ => throw new ArgumentOutOfRangeException(nameof(way)),
        };

    private IFinal SaveAsAnEditor()
    {
        Memory.Must(h => new Rename(h, Target, $"{Target}~", false), Owner);
        Memory.Put(Target, Owner);
        return Memory.Do(h => new RemoveFile(h, $"{Target}~"), Owner);
    }

    private IFinal RenameOver()
    {
        Memory.Put($"{Folder}/new", Owner);
        return Memory.Do(h => new Rename(h, $"{Folder}/new", Target, true), Owner);
    }

    private Done UploadOver()
    {
        Memory.Put(Target, Owner);
        return new(default(OpId));
    }

    private JobResult ExpireByLifecycle()
    {
        const string Rule = "<Rule><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>";
        _bucket.Configure(ObjectAttributes.Lifecycle, $"<LifecycleConfiguration>{Rule}</LifecycleConfiguration>");
        Memory.Now += TimeSpan.FromDays(3);
        return new(default, _bucket.Expire());
    }

    private IFinal ExpireByLru()
    {
        var folder = Assert.IsType<DirectoryInformation>(Memory.Do(h => new Inform(h, Folder))).Directory;
        var file = (FileEntry)Memory.State(folder.Id).Entries.Find(Name)!;
        var item = new SourceItem(file.File.Id, folder.Id, file)
        {
            Walked = new(EosPath.ParseUnchecked(Folder), folder, NoOptions, IsEmpty: false),
        };

        // No data server exists to report its writers, and the job does not ask those that it knows to be dead.
        var facts = Memory.Facts with { View = () => ViewState.Empty };
        var options = JobOptions.OfCommand with { Overdue = file.File.Content.Locations.ToHashSet() };
        return Memory.Do(new ExpiryJob(item, new(Memory.Head(), facts, options)).RunAsync);
    }

    private string FindFate()
    {
        var all = EntriesBelow(EosPath.Root, DirectoryId.Root).ToList();
        var traces = all.Where(one => IsRemovedEntry(one.Entry)).Select(one => FateAt(one.Path)).ToList();
        if (all.Exists(one => one.Entry is FileEntry file && file.File.IsDeleteMarker()))
            traces.Add("marker");
        return string.Join('+', traces.DefaultIfEmpty("gone"));
    }

    private static bool IsRemovedEntry(DirectoryEntry entry) =>
        entry is FileEntry file
            ? file.File.Content.Size == Size
            : entry.Name == Name || entry.Name.Contains($"#:#{Name}.", StringComparison.Ordinal);

    private static string FateAt(EosPath path) =>
        path switch
        {
            _ when RecycleBin.IsInside(path, RecycleBin.Root("dev")) => "bin",
            _ when RecycleBin.IsInside(path, TreeSnapshotStore.RootOf("dev")) => "preserved",
            _ when path.Role.IsFileHistory() => "version",
            _ when path.Role.IsObjectHistory() => "s3",
            _ => "rejected",
        };

    private IEnumerable<(EosPath Path, DirectoryEntry Entry)> EntriesBelow(EosPath path, DirectoryId directory) =>
        from entry in Memory.State(directory).Entries.All
        let own = path.Child(entry.Name)
        from one in (entry is ChildEntry child ? EntriesBelow(own, child.Id) : []).Prepend((own, entry))
        select one;
}
