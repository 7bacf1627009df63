using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Api.HoldProtocol;
using static Eos.Gateway.GatewayProtocol;
using Needs = Eos.Api.MountProtocol.Rights;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests the state that the instance keeps for files that are open in mounts.</summary>
public sealed class OpenStateTests
{
    private const string D = "/eos/dev/d",
        F = $"{D}/f";
    private const uint Ann = 1001,
        Bob = 1002;
    private const ulong A = 0xa,
        B = 0xb;

    private readonly NamespaceInMemory _eos = new();
    private readonly List<FileId> _deleted = [];
    private readonly Entry _file;

    public OpenStateTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Put(F, Ann);
        _eos.Deleting = order => _deleted.AddRange(order.Files);
        _file = Assert.IsType<Status>(_eos.Do(h => new Stat(h, F))).Entry;
    }

    [Theory]
    [InlineData("remove")]
    [InlineData("upload")]
    [InlineData("rename")]
    [InlineData("remove the directory")]
    public void The_data_of_a_removed_open_file_is_kept_until_it_is_closed(string how)
    {
        var held = Hold(A, HoldKind.Renew, Needs.Read);
        _eos.Put($"{D}/other");
        if (how == "upload")
            _eos.Put(F);
        else
            _eos.Must(h => how == "rename" ? new Rename(h, $"{D}/other", F, true) : new RemoveFile(h, F));
        if (how == "remove the directory")
        {
            _eos.Must(h => new RemoveFile(h, $"{D}/other"));
            _eos.Must(h => new RemoveDirectory(h, D));
        }

        _eos.Now += TimeSpan.FromSeconds(40);
        Assert.True(Hold(A, HoldKind.Renew, Needs.Read, held).IsRemoved);
        Assert.Equal(_file.Id, Assert.IsType<Redirect>(_eos.Do(new OpenRead(HeadOf(A, held), F))).File.Value);
        Assert.DoesNotContain(new FileId(_file.Id), _deleted);

        Hold(A, HoldKind.Close, Needs.None, held);
        Assert.Contains(new FileId(_file.Id), _deleted);
    }

    [Theory]
    [InlineData(1u, 0, FstProtocol.Ownership.Keep)]
    [InlineData(1u, 300, FstProtocol.Ownership.Drop)] // The mount has not renewed its hold.
    [InlineData(2u, 0, FstProtocol.Ownership.Unknown)]
    public void A_removed_open_file_keeps_only_its_committed_replicas(
        uint fs,
        int secondsLater,
        FstProtocol.Ownership expected
    )
    {
        Hold(A, HoldKind.Renew, Needs.Read);
        _eos.Must(h => new RemoveFile(h, F));

        var directory = new DirectoryId(Assert.IsType<Status>(_eos.Do(h => new Stat(h, D))).Entry.Id);
        _eos.Now += TimeSpan.FromSeconds(secondsLater);
        var query = new FstProtocol.WhoOwns(directory, _eos.Head().Op, new(fs), [new(new(_file.Id), default)]);
        Assert.Equal(expected, Assert.Single(Assert.IsType<FstProtocol.Owned>(_eos.Tell(query)).Verdicts));
    }

    [Fact]
    public void A_ticket_survives_chmod_and_rename_but_is_limited_to_its_user_rights_and_lifetime()
    {
        var (reads, writes) = (Hold(A, HoldKind.Open, Needs.Read), Hold(A, HoldKind.Open, Needs.Write));
        _eos.Must(h => new Rename(h, F, $"{D}/g", false));
        _eos.Must(h => new ChangeMode(h, D, 0));

        Assert.IsType<Redirect>(_eos.Do(new OpenRead(HeadOf(A, reads), F)));
        Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(A, writes), F)));
        Assert.IsType<Refused>(_eos.Do(new OpenUpdate(HeadOf(A, reads), $"{D}/g")));
        Assert.IsType<Refused>(_eos.Do(new OpenRead(HeadOf(A, writes), $"{D}/g")));
        Assert.IsType<Refused>(_eos.Do(new OpenUpdate(HeadOf(A, writes), $"{D}/g") { Opening = Opening.Handle }));
        Assert.IsType<Refused>(_eos.Do(new OpenRead(HeadOf(A, reads, Bob), $"{D}/g")));
        Assert.IsType<Refused>(_eos.Do(new OpenRead(HeadOf(A, reads with { Ticket = $"x{reads.Ticket}" }), $"{D}/g")));
        Assert.IsType<Refused>(_eos.Do(RequestOf(B, HoldKind.Open, Needs.Read, null) with { Path = $"{D}/g" }));
        _eos.Now += TimeSpan.FromHours(1);
        Assert.IsType<Refused>(_eos.Do(new OpenRead(HeadOf(A, reads), $"{D}/g")));
    }

    [Fact]
    public void Only_the_open_that_creates_a_file_in_a_write_once_directory_can_commit_repeatedly()
    {
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add("sys.acl", $"u:{Ann}:rwx!u"), "", false));

        var created = _eos.Do(
            new TouchFile(HeadOf(A), $"{D}/new", true, false)
            {
                NewMode = 0x1a4,
                WantsStatus = true,
                Opens = Needs.Write,
            }
        );

        var held = Assert.IsType<FileHeld>(created);
        var first = Rewrite(HeadOf(A, held), $"{D}/new", 3, held.Entry.Id);
        _eos.Commit(Assert.IsType<Redirect>(_eos.Do(first)), 3);

        Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(A, held), $"{D}/new")));
        Assert.IsType<Refused>(_eos.Do(new OpenUpdate(HeadOf(A), $"{D}/new")));
        Assert.IsType<Refused>(
            _eos.Do(new HoldFile(HeadOf(A), $"{D}/new", held.Entry.Id, HoldKind.Open, Needs.Write, false))
        );
        Assert.IsType<Refused>(_eos.Do(RequestOf(A, HoldKind.Open, Needs.Write, null)));
    }

    [Fact]
    public void Another_client_waits_for_the_commit_and_the_file_is_then_not_delegated_for_a_while()
    {
        var held = Hold(A, HoldKind.Delegate, Needs.Write);
        Assert.True(held.IsDelegated);
        Assert.IsType<Redirect>(_eos.Do(new OpenRead(HeadOf(A), F)));

        Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, F)));
        Assert.IsType<Unknown>(_eos.Do(h => new OpenUpdate(h, F)));
        Assert.IsType<Unknown>(_eos.Do(RequestOf(B, HoldKind.Open, Needs.Read, null)));
        Assert.False(Hold(A, HoldKind.Delegate, Needs.Write, held).IsDelegated);
        Commit(held, 9);

        Assert.Equal(9ul, Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, F))).Size);
        Assert.False(Hold(A, HoldKind.Delegate, Needs.Write, held).IsDelegated);
        _eos.Now += OpenStateRules.Grace;
        Assert.True(Hold(A, HoldKind.Delegate, Needs.Write, held).IsDelegated);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void No_delegation_is_granted_while_other_mounts_have_the_file_open(int readers)
    {
        var mounts = Enumerable.Range(100, readers).Select(number => (ulong)number).ToList();
        mounts.ForEach(mount => Hold(mount, HoldKind.Renew, Needs.Read));
        mounts.SkipLast(1).ToList().ForEach(mount => Hold(mount, HoldKind.Close, Needs.None));

        Assert.InRange(
            Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, F))).File.Opened!.Holders.Length,
            0,
            4
        );
        Assert.False(Hold(A, HoldKind.Delegate, Needs.Write).IsDelegated);
        _eos.Now += OpenStateRules.HoldLifetime;
        Assert.True(Hold(A, HoldKind.Delegate, Needs.Write).IsDelegated);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Readers_wait_under_30_s_for_a_silent_mount_which_can_still_commit_a_night_later(bool isCommitting)
    {
        var held = Hold(A, HoldKind.Delegate, Needs.Write);
        if (isCommitting)
            Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(A, held), F)));

        AwaitSilentMount();
        Hold(B, HoldKind.Open, Needs.Read | Needs.Write);
        _eos.Must(h => new Rename(h, F, $"{D}/g", false));
        _eos.Now += TimeSpan.FromHours(12);
        _eos.AddFilesystem(1);
        _eos.TickAll();

        Assert.IsType<FileHeld>(_eos.Do(RequestOf(A, HoldKind.Delegate, Needs.Write, held) with { HasChanges = true }));
        Commit(held, 9);
    }

    [Fact]
    public void Readers_wait_for_a_long_commit_while_its_mount_responds()
    {
        var held = Hold(A, HoldKind.Delegate, Needs.Write);
        Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(A, held), F)));
        for (var renewals = 0; renewals < 6; renewals++)
        {
            Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, F)));
            _eos.Now += TimeSpan.FromSeconds(10);
            Hold(A, HoldKind.Renew, Needs.Write, held);
        }

        AwaitSilentMount();
    }

    [Fact]
    public void A_silent_mount_is_fenced_by_another_clients_commit_until_it_closes_the_file()
    {
        var held = Hold(A, HoldKind.Delegate, Needs.Write);
        AwaitSilentMount();

        _eos.Commit(Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F))), 4);

        AssertFenced(held);
        Assert.Equal(Errno.InputOutput, Assert.IsType<Refused>(_eos.Do(new OpenUpdate(HeadOf(A, held), F))).Why);
        Hold(A, HoldKind.Close, Needs.None, held);
        Commit(held, 5);
    }

    [Theory]
    [InlineData("replace")]
    [InlineData("replace from another directory")]
    [InlineData("truncate")]
    public void Versioning_or_emptying_a_file_waits_for_its_delegation_and_then_fences_a_silent_mount(string how)
    {
        _eos.Put($"{D}/other");
        _eos.Put("/eos/dev/other");
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add("sys.versioning", "3"), "", false));
        Hold(A, HoldKind.Renew, Needs.Write);
        var held = Hold(A, HoldKind.Delegate, Needs.Write);
        Func<Head, IRequest> request = head =>
            how switch
            {
                "replace" => new Rename(head, $"{D}/other", F, true),
                "truncate" => new TouchFile(head, F, true, Truncate: true),
                _ => new Rename(head, "/eos/dev/other", F, true),
            };

        Assert.IsType<Unknown>(_eos.Do(request));
        Assert.False(Hold(A, HoldKind.Delegate, Needs.Write, held).IsDelegated);
        AwaitSilentMount();

        Assert.IsType<Done>(_eos.Do(request));
        AssertFenced(held);
    }

    [Fact]
    public void Deleting_a_file_does_not_wait_for_its_delegation()
    {
        var held = Hold(A, HoldKind.Renew, Needs.Write);
        Hold(A, HoldKind.Delegate, Needs.Write, held);

        _eos.Must(h => new RemoveFile(h, F));

        Assert.True(Hold(A, HoldKind.Delegate, Needs.Write, held) is { IsDelegated: true, IsRemoved: true });
    }

    [Fact]
    public void A_conversion_recalls_the_delegation_and_a_lookup_by_a_mount_only_reports_it()
    {
        var held = Hold(A, HoldKind.Delegate, Needs.Write);

        Assert.True(Assert.IsType<Status>(_eos.Do(new MountProtocol.Look(HeadOf(B), F, Needs.None))).Entry.IsDelegated);
        Assert.True(Hold(A, HoldKind.Delegate, Needs.Write, held).IsDelegated);
        Assert.IsType<Unknown>(_eos.Do(h => new ConvertFile(h, F, default)));
        Assert.False(Hold(A, HoldKind.Delegate, Needs.Write, held).IsDelegated);
    }

    [Fact]
    public void A_mount_that_loses_its_lock_during_a_commit_cannot_complete_it()
    {
        var held = Hold(A, HoldKind.Open, Needs.Write);
        _eos.Must(_ => Lock(A));
        var commit = Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(A, held), F)));
        _eos.Now += LockClaim.Lifetime;

        _eos.Must(_ => Lock(B));

        Assert.Equal(Errno.InputOutput, Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(commit, 9)).Why);

        IRequest Lock(ulong mount) =>
            new MountProtocol.HoldLocks(HeadOf(mount), F, _file.Id, new(mount, [new(LockKind.Write, 0, 9)], false));
    }

    [Fact]
    public void A_shared_file_can_be_reserved_until_the_next_commit()
    {
        Hold(B, HoldKind.Renew, Needs.Write);
        var held = Hold(A, HoldKind.Reserve, Needs.Write);

        Assert.True(held.IsDelegated);
        Assert.IsType<Unknown>(_eos.Do(RequestOf(B, HoldKind.Reserve, Needs.Write, null)));
        Commit(held, 9);
        Assert.True(Hold(B, HoldKind.Reserve, Needs.Write).IsDelegated);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("3")]
    public void A_rewritten_and_moved_file_is_found_by_its_inode_until_it_is_removed(string versions)
    {
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add("sys.versioning", versions), "", false));
        for (var size = 5ul; size < 7; size++)
        {
            var rewrite = Rewrite(HeadOf(B), F, size, ByInode()!.Entry.Id);
            _eos.Commit(Assert.IsType<Redirect>(_eos.Do(rewrite)), size);
        }

        _eos.Must(h => new Rename(h, F, "/eos/dev/g", false));
        Assert.Equal(("/eos/dev/g", 6ul), (ByInode()!.Path, ByInode()!.Entry.Size));
        _eos.Must(h => new RemoveFile(h, "/eos/dev/g"));
        Assert.Null(ByInode());

        Status? ByInode() => _eos.Do(h => new MountProtocol.Look(h, $"fid:{_file.Id}", Needs.None)) as Status;
    }

    [Fact]
    public void A_hold_follows_a_file_that_is_rewritten_and_renamed()
    {
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add("sys.versioning", "3"), "", false));
        var held = Hold(A, HoldKind.Renew, Needs.Write);
        var rewrite = Rewrite(HeadOf(B), F, 7, _file.Id);
        _eos.Commit(Assert.IsType<Redirect>(_eos.Do(rewrite)), 7);
        _eos.Must(h => new Rename(h, F, $"{D}/g", false));

        var now = Hold(A, HoldKind.Renew, Needs.Write, held);

        Assert.Equal((7ul, true, false), (now.Entry.Size, now.HasMoved, now.IsRemoved));
    }

    [Fact]
    public void A_mount_recognizes_its_own_append_however_many_others_follow()
    {
        var held = Hold(A, HoldKind.Open, Needs.Write);
        var (lost, stored) = (Append(A), Append(A));
        _eos.Commit(stored, 4);
        for (var size = 5ul; size < 40; size++)
            _eos.Commit(Append(B), size);

        var marks = Append(A).Appends;

        Assert.True(AppendMarks.IsStored(marks, 3, AppendMarks.Of(stored.Open), A));
        Assert.False(AppendMarks.IsStored(marks, 3, AppendMarks.Of(lost.Open), A));
        Assert.Null(AppendMarks.IsStored(marks, 3, AppendMarks.Of(lost.Open), null));

        Redirect Append(ulong mount) =>
            Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(mount, held), F) { IsAppend = true }));
    }

    [Fact]
    public void Operations_carry_the_mount_id_even_if_it_was_set_while_an_operation_was_running()
    {
        var operations = new OpSequence();
        var running = operations.Begin();
        operations.Mount = new MountAuthor(A);
        operations.End(running);

        Assert.Equal(A, MountIds.Of(operations.Begin().Op));
    }

    /// <summary>Reads the file until the recall of its delegation is overdue.</summary>
    private void AwaitSilentMount()
    {
        Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, F)));
        _eos.Now += TimeSpan.FromSeconds(19);
        Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, F)));
        _eos.Now += TimeSpan.FromSeconds(1);
        _eos.AddFilesystem(1);
        Assert.Equal(_file.Size, Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, F))).Size);
    }

    private void AssertFenced(FileHeld held)
    {
        var again = RequestOf(A, HoldKind.Delegate, Needs.Write, held) with { HasChanges = true };
        Assert.Equal(Errno.InputOutput, Assert.IsType<Refused>(_eos.Do(again)).Why);
    }

    private Head HeadOf(ulong mount, FileHeld? held = null, uint uid = Ann)
    {
        var head = _eos.Head(uid);
        return head with
        {
            Op = head.Op with { Client = MountIds.Mark(head.Op.Client, mount) },
            Open = held is null ? null : new(held.Ticket, new(held.Entry.Id)),
        };
    }

    private HoldFile RequestOf(ulong mount, HoldKind kind, Needs needs, FileHeld? held) =>
        new(HeadOf(mount, held), F, _file.Id, kind, needs, false);

    private FileHeld Hold(ulong mount, HoldKind kind, Needs needs, FileHeld? held = null) =>
        Assert.IsType<FileHeld>(_eos.Do(RequestOf(mount, kind, needs, held)));

    private void Commit(FileHeld held, ulong size) =>
        Assert.IsType<FstProtocol.Committed>(
            _eos.Commit(Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(HeadOf(A, held), F))), size)
        );

    private static OpenWrite Rewrite(Head head, string path, ulong? size, ulong file) =>
        new(head, path, size, true, null)
        {
            Replaces = new(file),
            Metadata = new() { Continues = true },
        };
}
