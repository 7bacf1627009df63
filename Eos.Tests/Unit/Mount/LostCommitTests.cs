using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Api.HoldProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests what a mount and its head learn about an update after another mount has changed the file.</summary>
public sealed class LostCommitTests
{
    private const string F = "/eos/dev/d/f";
    private const ulong A = 0xa;
    private const ulong B = 0xb;
    private const int Many = RecentUpdates.Max + 2;

    private readonly NamespaceInMemory _eos = new();
    private readonly FileHeld _held;

    public LostCommitTests()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ff));
        _eos.Put(F);
        _eos.HasRoster = true;
        var id = Assert.IsType<Status>(_eos.Do(h => new Stat(h, F))).Entry.Id;
        var hold = new HoldFile(HeadOf(A), F, id, HoldKind.Open, MountProtocol.Rights.Write, false);
        _held = Assert.IsType<FileHeld>(_eos.Do(hold));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repeated_commit_gets_its_first_answer(bool isAppend)
    {
        var (superseded, stored) = (Open(A, isAppend), Open(A, isAppend));
        Commit(stored);
        Append(B, Many);

        Assert.IsType<FstProtocol.Committed>(_eos.Commit(stored, stored.Size + 1));
        Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(superseded, superseded.Size + 1));
    }

    [Theory]
    [InlineData(true, RecentUpdates.Max - 1, true)]
    [InlineData(true, RecentUpdates.Max, null)]
    [InlineData(false, RecentUpdates.Max, false)]
    [InlineData(false, RecentUpdates.Max + 1, null)]
    public void A_filesystem_learns_the_outcome_of_a_recent_update(bool isStored, int others, bool? outcome)
    {
        var update = Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F)));
        if (isStored)
            Commit(update);
        Append(B, others);

        var c = SignedCapability.Peek(update.Capability)!;
        var held = new FstProtocol.Held(c.File, c.Open) { IsUpdate = true };
        var query = new FstProtocol.WhoOwns(c.Directory, _eos.Head().Op, c.Locations[0], [held])
        {
            Generation = c.Generation,
        };
        var answer = Assert.IsType<FstProtocol.Owned>(_eos.Tell(query));

        Assert.Equal(outcome == true ? FstProtocol.Ownership.Keep : FstProtocol.Ownership.GivenUp, answer.Verdicts[0]);
        Assert.Equal(outcome == false, answer.WasNeverCommitted);
    }

    [Theory]
    [InlineData(true, Many)]
    [InlineData(false, Many)]
    public void A_mount_learns_whether_its_truncation_is_stored(bool isStored, int others)
    {
        var update = Open(A, isAppend: false);
        if (isStored)
            Commit(update);
        Append(B, others);

        Assert.Equal(
            isStored,
            AttemptOf(update).WasCommittedBefore(Opened(Open(A, isAppend: false)), UpdateKind.Resize)
        );
    }

    [Fact]
    public void A_mount_finds_its_append_after_an_older_server_has_rejected_it_or_another_mount_has_rewritten_the_file()
    {
        var append = Open(A, isAppend: true);
        Commit(append);
        var rewrite = _eos.Do(h => new OpenWrite(h, F, 1, true, null)
        {
            Replaces = append.File,
            Metadata = new() { Continues = true },
        });
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(Assert.IsType<Redirect>(rewrite), 1));

        var next = Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F) { IsAppend = true }));

        Assert.True((AttemptOf(append) with { HasFailed = true }).WasCommittedBefore(Opened(next), UpdateKind.Append));
    }

    private static OpenedAttempt Opened(Redirect open) =>
        OpenedAttempt.Of(open, () => Task.CompletedTask) with
        {
            Mount = A,
        };

    /// <summary>Returns the attempt as the next worker of a mount reads it from the journal.</summary>
    private static CommitAttempt AttemptOf(Redirect update) => CommitAttempt.Of(Opened(update)) with { Open = null };

    private Head HeadOf(ulong mount)
    {
        var head = _eos.Head();
        return head with { Op = head.Op with { Client = MountIds.Mark(head.Op.Client, mount) } };
    }

    private Redirect Open(ulong mount, bool isAppend)
    {
        var head = HeadOf(mount) with { Open = new(_held.Ticket, new(_held.Entry.Id)) };
        return Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(head, F) { IsAppend = isAppend }));
    }

    private void Commit(Redirect update) => Assert.IsType<FstProtocol.Committed>(_eos.Commit(update, update.Size + 1));

    private void Append(ulong mount, int times)
    {
        for (var i = 0; i < times; i++)
            Commit(Open(mount, isAppend: true));
    }
}
