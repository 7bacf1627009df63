using System.Collections.Immutable;
using Eos.Admin;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests the nodes' part of a backup of the contents. A file's size stands for its contents.</summary>
public sealed class ContentBackupTests
{
    private const string Top = "/eos/dev",
        Data = $"{Top}/data";

    private readonly LabInMemory _lab = new();

    public ContentBackupTests()
    {
        _lab.Mkdir(Root, Data);
        Eos.HasRoster = true;
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void A_file_that_is_only_on_tape_is_named_and_its_tape_state_is_left_out()
    {
        Set(Data, "sys.workflow.closew.default", "proto");
        Eos.Put($"{Data}/cold");
        Eos.Put($"{Data}/warm");
        var version = TapeCopy.VersionOf(RecordOf($"{Data}/cold"));
        Eos.Must(head => new WorkflowProtocol.CauseEvent(head, $"{Data}/cold", "default", "archived", version));
        Eos.Do(head => new WorkflowProtocol.Prepare(head, $"{Data}/cold", TapeStep.EvictNow, ""));

        var entries = List(new(IdOf(Data))).Select(item => item.Entry).ToList();

        Assert.Equal(["it is only on tape", null], entries.Select(entry => entry.Lacking));
        Assert.DoesNotContain(TapeCopy.CopyKey, entries[0].Attributes?.Keys ?? []);
    }

    [Fact]
    public void A_file_and_its_versions_are_listed_as_of_the_snapshot()
    {
        var tree = new SnapshotsInMemory(Eos, Top).Enable();
        Set(Data, "sys.versioning", "9");
        Save(1, 2);
        tree.Create(BackupNames.Snapshot);
        Save(3, 4);
        Eos.Put($"{Data}/later");

        var items = List(QueryOf(Data));

        Assert.Equal(["f", HiddenNames.VersionsOf("f")], items.Select(item => item.Entry.Name));
        Assert.Equal(2ul, tree.Read(items[0].Path!));
        Assert.Equal([1ul], List(items[1].Query!).Select(version => version.Entry.Size));

        void Save(params ulong[] sizes)
        {
            foreach (var size in sizes)
            {
                Eos.Now += TimeSpan.FromSeconds(2);
                Eos.Put($"{Data}/f", size: size);
            }
        }
    }

    [Fact]
    public void Each_tree_is_read_from_its_own_snapshot_and_other_directories_as_they_are()
    {
        string[] directories = [Data, Lab, $"{Homes}/ann"];
        var trees = directories[..2].Select(path => new SnapshotsInMemory(Eos, path).Enable()).ToList();
        Array.ForEach(directories, path => Eos.Put($"{path}/early"));
        trees.ForEach(tree => tree.Create(BackupNames.Snapshot));
        Array.ForEach(directories, path => Eos.Put($"{path}/late"));

        Assert.Equal([1, 1, 2], directories.Select(path => List(QueryOf(path)).Count));
    }

    [Fact]
    public void A_restore_accepts_no_tape_state_or_internal_id()
    {
        var staging = Ask<BackupStaging>("stage", Data, $"{IdOf(Data)}");
        Eos.Put($"{staging.Path}/f");
        string[] keys = ["user.color", TapeCopy.CopyKey, AttributeKeys.ShareId, "sys.recycle.path"];
        var entry = new BackupEntry("f", Modes.FileType)
        {
            Owner = new(Ann, Gid),
            Mode = Modes.OwnerBits,
            Size = 3,
            Attributes = keys.ToImmutableSortedDictionary(key => key, _ => "7"),
        };
        var adoption = new BackupAdoption("", staging.Id, IdOf(Data), [new("f", entry)]);
        Eos.Instance.Set(global::Eos.Instance.BackupOrigins.Section, "", $"{uint.MaxValue}");

        Assert.Null(Assert.Single(Ask<BackupOutcome[]>("adopt", BackupJson.Write(adoption))).Error);

        Eos.ClearPathCache();
        Assert.Equal(Ann, RecordOf($"{Data}/f").Owner.Uid);
        Assert.Equal(["user.color"], keys.Where(RecordOf($"{Data}/f").Attributes.ContainsKey));
    }

    [Fact]
    public void An_entry_that_returns_private_loses_its_grants_and_keeps_its_denials()
    {
        var entry = new BackupEntry("d", Modes.DirectoryType)
        {
            Mode = Modes.Parse("775"),
            Attributes = NoOptions.Add(AttributeKeys.SysAcl, "u:1:rwx,u:2:!r!x,g:3:rx!d").Add(BucketPolicy.Key, "{}"),
        };

        var closed = BackupAccess.Close(entry);

        Assert.Equal(Modes.OwnerBits, closed.Mode);
        Assert.Equal([new(AttributeKeys.SysAcl, "u:2:!r!x,g:3:!d")], closed.Attributes!);
    }

    [Fact]
    public void Versions_of_one_second_get_seconds_of_their_own_in_their_order()
    {
        string[] names = ["100.00000002", "90.00000001", "100.00000003", "99.00000009"];
        var files = names.Select(name => new BackupMove(name, new(name, Modes.FileType) { IsVersion = true }));

        Assert.Equal(
            ["100.00000003", "99.00000002", "98.00000009", "90.00000001"],
            BackupVersions.KeepOrder([.. files]).Select(file => file.Entry.Name)
        );
    }

    [Fact]
    public void Health_warns_after_a_failure_and_when_a_backup_is_overdue()
    {
        _lab.Run(Root, "backup report --interval=100");
        Assert.Equal(HealthLevel.Ok, LevelAfter(200));
        Assert.Equal(HealthLevel.Warning, LevelAfter(201));

        _lab.Run(Root, "backup report --interval=100 --failure=offline");
        Assert.Equal(HealthLevel.Warning, LevelAfter(0));

        HealthLevel LevelAfter(int seconds) =>
            ContentBackupNote.Of(Eos.Instance.State)!.Problems(Eos.Now + TimeSpan.FromSeconds(seconds)).Single().Level;
    }

    [Fact]
    public void Different_entries_have_different_valid_names_in_a_backup() => Seeds.ForAll(200, random =>
        {
            string[] parts = ["a", ".", "é", "😀", "\n", ".snap", ".sys.", BackupNames.Manifest, new('x', 100)];
            var visible = Enumerable
                .Range(0, 20)
                .Select(_ => string.Concat(random.GetItems(parts, random.Next(1, 4))))
                .Where(name => name is not ("." or "..") && System.Text.Encoding.UTF8.GetByteCount(name) < 240);
            var names = visible
                .SelectMany(name => (string[])[name, HiddenNames.VersionsOf(name), ObjectNames.VersionOf(name, 1)])
                .ToHashSet();

            var stored = names.Select(BackupNames.StoredNameOf).ToHashSet();

            Assert.Equal(names.Count, stored.Count);
            Assert.All(stored, name => Assert.True(ObjectNames.IsPlain(name) && EosPath.CheckName(name) is null, name));
            Assert.Empty(stored.Intersect([BackupNames.Manifest, ".snap"]));
        });

    private T Ask<T>(string verb, params string[] arguments)
        where T : class
    {
        var answer = Eos.Do(head => new Administer(head, "backup", verb, [.. arguments], NoOptions));
        Assert.True(answer is Report, $"{answer}");
        return BackupJson.Read<T>(((Report)answer).Lines[0]);
    }

    private List<BackupItem> List(BackupQuery? query)
    {
        var items = new List<BackupItem>();
        while (query is not null)
        {
            var page = Ask<BackupPage>("list", BackupJson.Write(query));
            items.AddRange(page.Items);
            query = page.Next;
        }

        return items;
    }

    private BackupQuery QueryOf(string path) =>
        new(IdOf(path)) { Snapshots = Ask<BackupScope>("scope").Trees.ToDictionary(one => one.Mark, one => one.Epoch) };

    private ulong IdOf(string path) => Assert.IsType<Status>(Eos.Do(head => new Stat(head, path))).Entry.Id;

    private FileRecord RecordOf(string path) =>
        Assert.IsType<FileInformation>(Eos.Do(head => new Inform(head, path))).File;

    private void Set(string path, string key, string value)
    {
        Eos.Must(head => new ChangeAttributes(head, path, NoOptions.Add(key, value), "", false));
        Eos.ClearPathCache();
    }
}
