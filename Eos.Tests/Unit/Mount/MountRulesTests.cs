using Eos.Api;
using Eos.Kernel;
using Eos.Mount;
using Eos.Tests.Support;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests the namespace operations used by mounts: file creation, rewrites, timestamps and locks.</summary>
public sealed class MountRulesTests
{
    private const string D = "/eos/dev/d",
        F = $"{D}/f";

    private const uint Ann = 1001,
        Bob = 1002;

    private readonly NamespaceInMemory _eos = new();

    public MountRulesTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Must(h => new TouchFile(h, F, true, false) { NewMode = 0xde8 }, Ann);

        // Without its mark the file follows its directory, so that Bob may use it too.
        _eos.Must(h => new ChangeAttributes(h, F, NoOptions, AttributeKeys.Permissions, false));
    }

    private Entry File => Assert.IsType<Status>(_eos.Do(h => new Look(h, F, MountProtocol.Rights.None))).Entry;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_open_whose_file_was_removed_does_not_block_removing_the_directory(bool isUpdate)
    {
        _eos.Put(F);
        var file = new FileId(File.Id);
        Assert.IsType<Redirect>(
            _eos.Do(h => isUpdate ? new OpenUpdate(h, F) : new OpenWrite(h, F, null, true, null) { Replaces = file })
        );
        _eos.Must(h => new RemoveFile(h, F));

        _eos.Must(h => new RemoveDirectory(h, D));
    }

    [Fact]
    public void A_rewritten_file_keeps_its_owner_mode_and_inode()
    {
        var before = File;
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new TouchFile(h, F, true, false) { NewMode = 0 }));

        Continue(Bob, 5);
        Continue(Bob, 6);

        Assert.Equal((Ann, 0x1e8u, 6ul), (File.Attributes.Owner.Uid, File.Attributes.Mode, File.Size));
        Assert.Equal(Node.InodeOf(before), Node.InodeOf(File));
    }

    [Fact]
    public void Only_a_non_empty_file_becomes_a_version_and_the_current_file_keeps_the_inode()
    {
        Set("sys.versioning", "3");
        Continue(Ann, 5);
        Assert.Equal(["f"], _eos.Ls(D));
        var first = File;

        Continue(Ann, 6);

        var version = $"{D}/.sys.v#.f/{Assert.Single(_eos.Ls($"{D}/.sys.v#.f"))}";
        Assert.Equal(Node.InodeOf(first), Node.InodeOf(File));
        Assert.NotEqual(
            Node.InodeOf(first),
            Node.InodeOf(Assert.IsType<Status>(_eos.Do(h => new Stat(h, version))).Entry)
        );
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new Look(h, $"fid:{first.Id}", MountProtocol.Rights.None)));
    }

    [Fact]
    public void In_a_write_once_directory_only_the_creator_can_write_a_file_and_only_once()
    {
        Set("sys.acl", "z:!u");
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new Look(h, F, MountProtocol.Rights.Write), Bob));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Upload(h, 5), Bob));

        Continue(Ann, 5);

        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Upload(h, 6), Ann));
    }

    [Fact]
    public void The_owner_and_users_with_write_access_can_set_atime_and_mtime_separately()
    {
        _eos.Must(h => new ChangeTimes(h, F, new Instant(7), new Instant(-8)), Bob);
        _eos.Must(h => new ChangeMode(h, D, 0x1ed));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new ChangeTimes(h, F, null, new Instant(1)), Bob));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new ChangeTimes(h, D, null, new Instant(1)), Bob));
        _eos.Must(h => new ChangeTimes(h, F, new Instant(9), null), Ann);

        Assert.Equal((9, -8), (File.Accessed.Nanoseconds, File.Attributes.Times.Modified.Nanoseconds));
    }

    [Fact]
    public void Locks_of_two_mounts_conflict_where_they_overlap()
    {
        var before = File;
        _eos.Must(h => Hold(h, 1, new(LockKind.Write, 0, 9), new(LockKind.Read, 10, 19)));
        _eos.Must(h => Hold(h, 2, new(LockKind.Read, 10, 99), new(LockKind.Exclusive, 0, long.MaxValue)));

        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => Hold(h, 2, new RangeLock(LockKind.Read, 9, 9))));
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => Hold(h, 1, new RangeLock(LockKind.Shared, 0, long.MaxValue))));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Hold(h, 3, new RangeLock(LockKind.Read, 200, 100))));
        Assert.Equal(2, Assert.IsType<Locks>(_eos.Do(h => new ReadLocks(h, F, 1))).Held.Length);
        _eos.Must(h => Hold(h, 1));
        _eos.Must(h => Hold(h, 2, new RangeLock(LockKind.Write, 0, 99)));
        Assert.Equal(before.Attributes.Times, File.Attributes.Times);
    }

    [Fact]
    public void An_unresponsive_mount_loses_its_locks_only_to_another_mount_and_its_renewal_then_fails()
    {
        var all = new RangeLock(LockKind.Write, 0, long.MaxValue);
        _eos.Must(h => Hold(h, 1, all));
        Continue(Ann, 5);
        _eos.Now += LockClaim.Lifetime;
        _eos.Must(Renew);
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => Hold(h, 2, all)));

        _eos.Now += LockClaim.Lifetime;
        _eos.Must(h => Hold(h, 2, all));
        _eos.Must(h => Hold(h, 2));

        Assert.Equal(Errno.TimedOut, _eos.Refusal(Renew));

        IRequest Renew(Head head) => Hold(head, 1) with { Claim = new LockClaim(1, [all], IsRenewal: true) };
    }

    [Fact]
    public void An_expired_lock_survives_a_night_and_locks_that_do_not_conflict()
    {
        var own = new RangeLock(LockKind.Read, 0, 9);
        _eos.Must(h => Hold(h, 1, own));
        _eos.Now += TimeSpan.FromHours(12);
        _eos.TickAll();

        _eos.Must(h => Hold(h, 2, own, new(LockKind.Write, 10, 19)));

        _eos.Must(h => Hold(h, 1) with { Claim = new LockClaim(1, [own], IsRenewal: true) });
    }

    [Fact]
    public void After_an_outage_an_expired_lock_is_reserved_for_its_holder_for_30_s()
    {
        var all = new RangeLock(LockKind.Write, 0, long.MaxValue);
        _eos.Must(h => Hold(h, 1, all));
        _eos.Now += TimeSpan.FromMinutes(5);

        _eos.Uptime = TimeSpan.FromSeconds(29);
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => Hold(h, 2, all)));
        _eos.Uptime = TimeSpan.FromSeconds(30);
        _eos.Must(h => Hold(h, 2, all));
    }

    [Fact]
    public void Only_one_mount_at_a_time_can_hold_locks_on_a_shared_memory_file()
    {
        const string shared = $"{D}/db-shm";
        _eos.Must(h => new Rename(h, F, shared, false));
        var inode = Assert.IsType<Status>(_eos.Do(h => new Stat(h, shared))).Entry.Id;
        _eos.Must(h => Claim(h, 1, new RangeLock(LockKind.Read, 128, 128)));
        _eos.Must(h => Claim(h, 1, new(LockKind.Read, 128, 128), new(LockKind.Write, 120, 120)));

        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => Claim(h, 2, new RangeLock(LockKind.Read, 5, 5))));
        Assert.Contains(
            Assert.IsType<Locks>(_eos.Do(h => new ReadLocks(h, shared, 2))).Held,
            new RangeLock(LockKind.Read, 5, 5).ConflictsWith
        );
        _eos.Must(h => Claim(h, 1));
        _eos.Must(h => Claim(h, 2, new RangeLock(LockKind.Read, 128, 128)));

        IRequest Claim(Head head, ulong mount, params RangeLock[] locks) =>
            new HoldLocks(head, shared, inode, new(mount, [.. locks], false));
    }

    [Fact]
    public void Locks_that_are_not_renewed_for_a_week_are_removed_from_the_file()
    {
        _eos.Must(h => Hold(h, 1, new RangeLock(LockKind.Read, 0, 0)), Bob);
        _eos.Now += LockClaim.Lifetime;
        _eos.TickAll();
        Assert.True(File.Attributes.Extended);

        _eos.Now += TimeSpan.FromDays(7);
        _eos.TickAll();

        Assert.False(File.Attributes.Extended);
        Assert.Empty(_eos.State(_eos.FindOwner(new FileId(File.Id))!.Value).Locked);
    }

    [Fact]
    public void A_retried_create_never_returns_the_status_of_another_file()
    {
        var create = new TouchFile(_eos.HeadOfAnother(Bob), $"{D}/new", true, false)
        {
            NewMode = 0,
            WantsStatus = true,
        };
        Assert.Equal(Bob, Assert.IsType<Status>(_eos.Do(create)).Entry.Attributes.Owner.Uid);

        _eos.Must(h => new Rename(h, F, $"{D}/new", true));

        Assert.Equal(Errno.Exists, Assert.IsType<Refused>(_eos.Do(create)).Why);
    }

    [Fact]
    public void An_append_is_distinguished_from_another_append_at_the_same_offset()
    {
        Continue(Ann, 5);
        var broken = Append();
        var other = Append();
        Assert.IsType<Eos.Fst.FstProtocol.Committed>(_eos.Commit(other, 10));
        Assert.IsType<Eos.Fst.FstProtocol.Committed>(_eos.Commit(Append(), 15));

        var marks = Append().Appends;

        Assert.False(AppendMarks.IsStored(marks, 5, AppendMarks.Of(broken.Open), null));
        Assert.True(AppendMarks.IsStored(marks, 5, AppendMarks.Of(other.Open), null));
        Assert.False(AppendMarks.IsStored(marks, 15, AppendMarks.Of(broken.Open), null));

        Redirect Append() => Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F) { IsAppend = true }));
    }

    [Theory]
    [InlineData("upload")]
    [InlineData("update")]
    [InlineData("chown")]
    [InlineData("chmod by another")]
    public void Set_ID_bits_can_be_set_only_by_the_owner_and_are_cleared_by_a_change(string change)
    {
        Continue(Ann, 5);
        Set("sys.acl", $"u:{Bob}:rwxm");
        _eos.Must(Chmod, Ann);
        Assert.Equal((0x1edu, SetIds.Both), (File.Attributes.Mode, File.SetIds));

        if (change == "upload")
            Continue(Bob, 6);
        else if (change == "update")
            _eos.Commit(Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F), Bob)), 5);
        else if (change == "chown")
            _eos.Must(h => new ChangeOwner(h, F, "0", "", false));
        else
            _eos.Must(Chmod, Bob);

        Assert.Equal(0u, File.SetIds);

        static IRequest Chmod(Head head) => new ChangeMode(head, F, 0x1ed) { SetIds = SetIds.Both };
    }

    [Fact]
    public void A_user_without_read_or_write_access_cannot_take_a_lock()
    {
        _eos.Must(h => new ChangeMode(h, D, 0x1c9));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => Hold(h, 1, new RangeLock(LockKind.Read, 0, 0)), Bob));
    }

    [Fact]
    public void Extents_cover_exactly_the_bytes_that_were_added_and_not_truncated()
    {
        var random = new Random(1);
        var extents = new Extents();
        var model = new SortedSet<long>();
        for (var step = 0; step < 3000; step++)
        {
            var start = random.Next(200);
            var end = start + 1 + random.Next(12);
            if (random.Next(12) == 0)
            {
                extents.Truncate(start);
                model.RemoveWhere(at => at >= start);
            }
            else
            {
                extents.Add(start, end);
                model.UnionWith(Bytes((start, end)));
            }

            Assert.Equal(model.Count, extents.Bytes);
            Assert.Equal(model.Count(at => !model.Contains(at + 1)), extents.All.Count);
            Assert.Equal(
                model.GetViewBetween(start / 2, end - 1).ToList(),
                extents.Within(start / 2, end).SelectMany(Bytes)
            );
        }

        static IEnumerable<long> Bytes((long Start, long End) range) =>
            Enumerable.Range((int)range.Start, (int)(range.End - range.Start)).Select(at => (long)at);
    }

    private HoldLocks Hold(Head head, ulong mount, params RangeLock[] locks) =>
        new(head, F, Node.FileInodeOf(File), new LockClaim(mount, [.. locks], IsRenewal: false));

    private OpenWrite Upload(Head head, ulong size) =>
        new(head, F, size, true, null)
        {
            Replaces = new FileId(File.Id),
            Metadata = new() { Continues = true },
        };

    private void Continue(uint uid, ulong size) =>
        Assert.IsType<Eos.Fst.FstProtocol.Committed>(
            _eos.Commit(Assert.IsType<Redirect>(_eos.Do(h => Upload(h, size), uid)), size)
        );

    private void Set(string key, string value) =>
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add(key, value), "", false));
}
