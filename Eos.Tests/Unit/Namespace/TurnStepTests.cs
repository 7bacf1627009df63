using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Namespace;

/// <summary>Has a test for each step of <see cref="DirectoryTurn"/>, which fails without that step.</summary>
public sealed class TurnStepTests
{
    private const string Step = nameof(Step),
        D = "/eos/dev/d",
        F = $"{D}/f";

    private readonly NamespaceInMemory _eos = new();
    private readonly DirectoryId _id;

    public TurnStepTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _id = new(Assert.IsType<Status>(_eos.Do(h => new Stat(h, D))).Entry.Id);
    }

    private DirectoryState State => _eos.State(_id);

    [Fact, Trait(Step, "DirectoryRules.DecideRequest")]
    public void A_request_is_decided_by_its_own_rule() =>
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new RemoveFile(h, F)));

    [Fact, Trait(Step, "DirectoryRules.DecideUpkeep")]
    public void A_tick_ends_an_expired_open()
    {
        Open(F);
        _eos.Now += 2 * DirectoryModel.Settings.OpenExpiry;

        _eos.TickAll();

        Assert.Empty(State.Opens);
    }

    [Fact, Trait(Step, "Opens.DecideWithReceipts")]
    public void A_small_upload_needs_one_journal_write_even_if_its_open_is_lost()
    {
        _eos.Put($"{D}/first");
        var commits = _eos.Commits;
        var opened = Open(F);
        _eos.CrashDirectories();
        Assert.Empty(State.Opens);

        Assert.IsType<FstProtocol.Committed>(_eos.Commit(opened, 3));

        Assert.Equal(commits + 1, _eos.Commits);
    }

    [Fact, Trait(Step, "InlineCommitRules.Decide")]
    [Trait(Step, "InlineCommitRules.WithStoredFile")]
    public void An_inline_upload_is_opened_and_committed_by_one_message()
    {
        var lookup = new DirectoryProtocol.Lookup(_id, Call().Op, "f", null);
        var epoch = Assert.IsType<DirectoryProtocol.Found>(_eos.Tell(lookup)).Epoch;
        var plan = DirectoryModel.Plan(99) with { Size = 3, IsInline = true };
        var open = new DirectoryProtocol.OpenFile(_id, Call(), "f", true, plan);

        var reply = _eos.Tell(open with { Inline = new(epoch, new(ChecksumType.Adler32, "0"), _eos.Now, null) });

        Assert.Equal(3ul, FileOf("f").Content.Size);
        Assert.Equal(FileOf("f").Open, Assert.IsType<DirectoryProtocol.FileOpened>(reply).Stored!.Open);
    }

    [Fact, Trait(Step, "PublishingCommitRules.Decide")]
    public void A_direct_upload_is_committed_and_published_by_one_message()
    {
        const string hidden = $"{ObjectNames.Unpublished}1";
        var upload = SignedCapability.Peek(Open($"{D}/{hidden}").Capability)! with { Modified = _eos.Now };
        var voucher = SignedCapability.Sign(UploadVoucher.Create(upload, 3, Checksum.None, []), NamespaceInMemory.Key);
        var change = new KeyChange(KeyAction.Publish, BucketVersioning.Off) { Source = hidden, Voucher = voucher };

        _eos.Tell(new KeyCommands.AlterKey(_id, Call(), "f", change, default));

        Assert.Equal(3ul, FileOf("f").Content.Size);
    }

    [Fact, Trait(Step, "OpenStateRules.Guard")]
    public void A_truncation_waits_for_the_recall_of_a_delegation()
    {
        _eos.Put(F);
        Hold(HoldKind.Delegate);

        Assert.IsType<DirectoryProtocol.Unknown>(
            _eos.Tell(new DirectoryProtocol.TouchFile(_id, Call(), "f", new(99), default, true))
        );

        Assert.True(FileOf("f").Opened!.IsRecalled);
    }

    [Fact, Trait(Step, "LinkCounts.Add")]
    public void A_file_is_deleted_with_its_last_hard_link()
    {
        _eos.Put(F);
        _eos.Must(h => new MountProtocol.MakeHardLink(h, F, $"{D}/g"));

        _eos.Must(h => new RemoveFile(h, F));
        _eos.Must(h => new RemoveFile(h, $"{D}/g"));

        Assert.Empty(State.Entries.All);
    }

    [Fact, Trait(Step, "LinkNotices.Add")]
    public void The_change_of_a_file_queues_a_notice_for_its_hard_link_in_another_directory()
    {
        _eos.HasRoster = true;
        _eos.Put(F);
        _eos.Must(h => new MakeDirectory(h, $"{D}/other", false, 0x1ff));
        _eos.Must(h => new MountProtocol.MakeHardLink(h, F, $"{D}/other/g"));
        _eos.LosesNotices = true;

        _eos.Must(h => new ChangeMode(h, F, Modes.Parse("600")));

        Assert.Single(Assert.Single(State.Outbox).Value.ChangedLinks);
    }

    [Fact, Trait(Step, "SaveRules.Add")]
    public void A_new_file_takes_the_share_id_of_the_file_that_it_replaces()
    {
        const ulong id = SaveRules.SurvivesSaves + 1;
        _eos.Put(F);
        _eos.Must(h => new ChangeAttributes(h, F, NoOptions.Add(AttributeKeys.ShareId, $"{id}"), "", false));
        _eos.Put($"{D}/new");

        _eos.Must(h => new Rename(h, $"{D}/new", F, true));

        Assert.Equal(id, Assert.IsType<FileEntry>(State.Entries.Find("f")).File.ShareId);
    }

    [Fact, Trait(Step, "EscapedKeys.Add")]
    public void An_object_gets_its_plain_name_when_the_directory_of_that_name_is_removed()
    {
        var bucket = new BucketInMemory();
        bucket.Eos.Must(h => new MakeDirectory(h, $"{BucketInMemory.Path}/f", false, null));
        bucket.Put("f", 3);

        bucket.Eos.Must(h => new RemoveDirectory(h, $"{BucketInMemory.Path}/f"));

        Assert.IsType<FileEntry>(bucket.Eos.State(bucket.Record.Id).Entries.Find("f"));
    }

    [Fact, Trait(Step, "VersionModes.Add")]
    public void A_private_version_makes_the_older_versions_private()
    {
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add(PosixRules.Key, PosixRules.Posix), "", false));
        _eos.Put(F);
        foreach (var mode in (uint[])[0x1a4, 0x180])
        {
            _eos.Now += TimeSpan.FromSeconds(2);
            _eos.Must(h => new ChangeMode(h, F, mode));
            _eos.Put(F, versions: 5);
        }

        var versions = _eos.State(Assert.Single(State.Entries.All.OfType<ChildEntry>()).Id).Entries.All;

        Assert.Equal([0x180u, 0x180u], versions.Cast<FileEntry>().Select(version => version.File.Mode));
    }

    [Fact, Trait(Step, "TapeNotices.Add")]
    public void Removing_an_archived_file_queues_a_notice_for_the_tape_system()
    {
        _eos.Put(F);
        var archived = FileOf("f") with { Attributes = NoOptions.Add(TapeCopy.CopyKey, $"{FileOf("f").Id}.0") };
        _eos.Damage(_id, s => s with { Entries = s.Entries.Set(new FileEntry("f", archived)) });
        _eos.LosesNotices = true;

        _eos.Tell(new DirectoryProtocol.RemoveFile(_id, Call(), "f"));

        Assert.True(TapeNotices.IsNotice(Assert.Single(State.Outbox.Values)));
    }

    [Fact, Trait(Step, "TreeRules.Guard")]
    public void A_demoted_tree_rejects_the_commit_of_an_earlier_open()
    {
        new SnapshotsInMemory(_eos, D).AddTree();
        var opened = Open(F);

        _eos.SetTreeState(_id, TreeState.Demoted);

        Assert.Equal(Errno.ReadOnly, Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(opened, 3)).Why);
    }

    [Theory, Trait(Step, "TreeRules.Guard")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_demoted_tree_grants_no_delegation(bool isAtOpen)
    {
        var kind = isAtOpen ? HoldKind.Open : HoldKind.Delegate;
        new SnapshotsInMemory(_eos, D).AddTree();
        _eos.Put(F);
        _eos.SetTreeState(_id, TreeState.Demoted);

        var reply = _eos.Tell(
            new OpenStateProtocol.Hold(_id, Call(), "f", FileOf("f").Id, kind, Mount: 1) { Delegates = isAtOpen }
        );

        Assert.Equal(Errno.ReadOnly, Assert.IsType<DirectoryProtocol.Refused>(reply).Why);
    }

    [Fact, Trait(Step, "TreeSnapshotGuard.Check")]
    public void A_tree_with_snapshots_reserves_their_name()
    {
        new SnapshotsInMemory(_eos, D).Enable();

        var reply = _eos.Tell(new DirectoryProtocol.MakeChild(_id, Call(), ".snap", new(9999), null));

        Assert.Equal(Errno.ReadOnly, Assert.IsType<DirectoryProtocol.Refused>(reply).Why);
    }

    [Fact, Trait(Step, "TotalsRules.WithDueMark")]
    public void A_change_marks_the_totals_as_due()
    {
        _eos.Settle();
        Assert.DoesNotContain(_id, _eos.ListDue());

        _eos.Put(F);

        Assert.Contains(_id, _eos.ListDue());
    }

    [Fact, Trait(Step, "FirstReportRules.NoteBeginning")]
    [Trait(Step, "FirstReportRules.NeedsNoMark")]
    public void The_first_change_of_an_S3_folder_is_reported_without_a_due_mark()
    {
        _eos.Do(h => new KeyProtocol.PrepareKey(h, new(D, _id, "new/key")));
        _eos.Must(h => new TouchFile(h, $"{D}/new/key", false, Truncate: false));
        var folder = ((ChildEntry)_eos.State(_id).Entries.Find("new")!).Id;
        Assert.DoesNotContain(folder, _eos.ListDue());

        _eos.Settle();

        Assert.Equal(1ul, _eos.State(_id).Totals.Rows[folder].Totals.Files);
    }

    [Fact, Trait(Step, "DepartureRules.RowsFor")]
    public void A_snapshot_keeps_the_last_mode_of_a_removed_directory()
    {
        _eos.Must(head => new MakeDirectory(head, $"{D}/closed", false, null));
        new SnapshotsInMemory(_eos, D).Enable().Create("s");
        Assert.Empty(_eos.Ls($"{D}/.snap/s/closed", uid: 4001));

        _eos.Must(head => new ChangeMode(head, $"{D}/closed", 0));
        _eos.Must(head => new RemoveDirectory(head, $"{D}/closed"));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(head => new List(head, $"{D}/.snap/s/closed", "", false), 4001));
    }

    [Fact, Trait(Step, "PreservationRules.Add")]
    [Trait(Step, "UndoRules.RowsFor")]
    public void A_snapshot_keeps_the_entry_and_the_data_of_a_removed_file()
    {
        var tree = new SnapshotsInMemory(_eos, D).Enable();
        _eos.Put(F);
        tree.Create("old");

        _eos.Must(h => new RemoveFile(h, F));

        Assert.Equal(3ul, tree.Read($"{D}/.snap/old/f"));
    }

    [Fact, Trait(Step, "OpenStateRules.SpareOpenFiles")]
    public void The_replicas_of_a_removed_file_stay_while_a_mount_has_it_open()
    {
        var orders = new List<FstProtocol.DropReplicas>();
        _eos.Deleting = orders.Add;
        _eos.Put(F);
        Hold(HoldKind.Renew);

        _eos.Must(h => new RemoveFile(h, F));
        _eos.TickAll();
        Assert.Empty(orders);

        _eos.Now += 2 * OpenStateRules.HoldLifetime;
        _eos.TickAll();
        Assert.Single(orders);
    }

    [Fact, Trait(Step, "OwnChange.Of")]
    public void Only_the_change_of_a_mount_is_answered_with_a_report()
    {
        _eos.Put(F);
        var ofMount = Call() with { Op = new OpId(new MountAuthor(77).Mark(Guid.NewGuid()), 1) };

        var own = _eos.Tell(new DirectoryProtocol.Rename(_id, ofMount, "f", "g", false));
        var other = _eos.Tell(new DirectoryProtocol.Rename(_id, Call(), "g", "h", false));

        var report = Assert.IsType<DirectoryProtocol.Done>(own).Report!;
        Assert.Equal(("f", "g"), (Assert.Single(report.Change.Removed), Assert.Single(report.Entries).Name));
        Assert.Null(Assert.IsType<DirectoryProtocol.Done>(other).Report);
    }

    [Fact, Trait(Step, "TreeRules.RowsFor")]
    public void A_change_in_a_tree_is_stored_with_its_feed_row()
    {
        new SnapshotsInMemory(_eos, D).AddTree();
        _eos.Feed.Clear();

        _eos.Put(F);

        Assert.Equal(new(_id, "f"), Assert.Single(_eos.Feed).At);
    }

    [Fact, Trait(Step, "ChangeCountRules.StartInNew")]
    [Trait(Step, "ChangeCountRules.StartInOld")]
    public void A_new_directory_counts_from_its_beginning_and_an_older_one_from_its_first_change()
    {
        _eos.HasRoster = true;
        Assert.Equal(0ul, State.Totals.Changes);

        _eos.Must(h => new MakeDirectory(h, F, false, 0x1ff));
        var child = new DirectoryId(Assert.IsType<Status>(_eos.Do(h => new Stat(h, F))).Entry.Id);

        Assert.Equal((1ul, 1ul), (State.Totals.Changes, _eos.State(child).Totals.Changes));
    }

    [Fact, Trait(Step, "IndexRules.Changes")]
    public void A_new_file_can_be_found_by_its_id()
    {
        _eos.Put(F);

        Assert.Equal(_id, _eos.FindOwner(FileOf("f").Id));
    }

    [Fact, Trait(Step, "CrowdedIndex.AddChanges")]
    public void A_file_with_both_copies_on_one_node_is_indexed_as_crowded()
    {
        _eos.AddFilesystem(2, node: 1);
        _eos.AddFilesystem(3);
        var layout = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32);
        var plan = new DirectoryProtocol.OpenPlan(new(99), layout, [new(1), new(2)], 3);
        var call = Call();
        _eos.Tell(new DirectoryProtocol.OpenFile(_id, call, "f", true, plan));

        var sum = new Checksum(ChecksumType.Adler32, "0");
        _eos.Tell(
            new FstProtocol.CommitFile(_id, Call().Op, new(call.Op), plan.File, 3, sum, plan.Locations, _eos.Now)
        );

        Assert.Single(_eos.Rows.Scan(NamespaceIndex.Crowded, default, default, 10).Rows);
    }

    private DirectoryProtocol.Call Call() => new(_eos.HeadOfAnother().Op, 0, Caller.Root);

    private FileRecord FileOf(string name) => Assert.IsType<FileEntry>(State.Entries.Find(name)).File;

    private Redirect Open(string path) => Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, path, 3, true, null)));

    private void Hold(HoldKind kind) =>
        _eos.Tell(new OpenStateProtocol.Hold(_id, Call(), "f", FileOf("f").Id, kind, Mount: 77));
}
