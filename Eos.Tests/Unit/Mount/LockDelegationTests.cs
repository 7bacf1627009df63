using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests how the instance grants and recalls the delegation of a file's locks.</summary>
public sealed class LockDelegationTests
{
    private const string D = "/eos/dev/d",
        F = $"{D}/f";

    private const ulong A = 0xa,
        B = 0xb;

    private static readonly RangeLock Low = new(LockKind.Write, 0, 9),
        High = new(LockKind.Write, 10, 19);

    private readonly NamespaceInMemory _eos = new();
    private readonly ulong _inode;

    public LockDelegationTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Put(F);
        _inode = Assert.IsType<Status>(_eos.Do(h => new Stat(h, F))).Entry.Id;
    }

    [Fact]
    public void A_conflicting_claim_waits_for_the_actual_locks_and_its_retry_is_decided_by_them()
    {
        Assert.True(TryDelegate(A, Low));
        var request = Claim(B, Low);
        Assert.IsType<Unknown>(_eos.Do(request));
        Assert.IsType<Unknown>(_eos.Do(request));
        Assert.False(IsDelegated(A));

        Assert.False(TryDelegate(A, Low)); // A renewal does not undo the recall.

        Assert.Equal(Errno.TryAgain, Assert.IsType<Refused>(_eos.Do(request)).Why);
        Assert.IsType<Done>(_eos.Do(Claim(B, High)));
    }

    [Fact]
    public void A_query_waits_for_the_actual_locks()
    {
        Assert.True(TryDelegate(A, Low));
        Assert.IsType<Unknown>(_eos.Do(h => new ReadLocks(h, F, B)));
        Assert.False(IsDelegated(A));

        Assert.IsType<Done>(_eos.Do(Claim(A, High)));

        Assert.Equal(High, Assert.Single(Assert.IsType<Locks>(_eos.Do(h => new ReadLocks(h, F, B))).Held));
    }

    [Fact]
    public void Compatible_locks_and_reads_recall_nothing()
    {
        var read = Low with { Kind = LockKind.Read };
        Assert.True(TryDelegate(A, read));
        Assert.IsType<Done>(_eos.Do(Claim(B, read, Low with { Kind = LockKind.Exclusive })));
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, F)));
        Assert.True(IsDelegated(A));
    }

    [Fact]
    public void Two_readers_that_want_to_write_do_not_wait_for_each_other()
    {
        var read = Low with { Kind = LockKind.Read };
        Assert.True(TryDelegate(A, read));
        Assert.False(TryDelegate(B, read));

        Assert.IsType<Unknown>(_eos.Do(Claim(B, read, High)));
        Assert.IsType<Done>(_eos.Do(Claim(A, read, High)));
    }

    [Fact]
    public void A_silent_mount_loses_its_delegation_when_it_has_expired_but_not_just_after_an_outage()
    {
        Assert.True(TryDelegate(A, Low));
        _eos.Now += LockClaim.Lifetime;
        _eos.Uptime = TimeSpan.FromSeconds(29);
        Assert.IsType<Unknown>(_eos.Do(Claim(B, Low)));

        _eos.Uptime = LockClaim.Lifetime;
        Assert.IsType<Done>(_eos.Do(Claim(B, Low)));
        Assert.Equal(Errno.TimedOut, _eos.Refusal(h => new HoldLocks(h, F, _inode, new(A, [Low], IsRenewal: true))));
    }

    [Fact]
    public void A_delegation_does_not_displace_an_expired_lock()
    {
        Assert.IsType<Done>(_eos.Do(Claim(B, High)));
        _eos.Now += TimeSpan.FromHours(1);
        Assert.False(TryDelegate(A, Low));
        _eos.Must(h => new HoldLocks(h, F, _inode, new(B, [High], IsRenewal: true)));
    }

    [Fact]
    public void A_file_that_another_mount_has_open_is_not_delegated()
    {
        Assert.IsType<HoldProtocol.FileHeld>(
            _eos.Do(h => new HoldProtocol.HoldFile(h, F, _inode, HoldKind.Renew, MountProtocol.Rights.Read, false))
        );
        Assert.False(TryDelegate(A, Low));
    }

    [Fact]
    public void A_delegation_is_stored_in_place_of_the_locks_that_it_covers()
    {
        var directory = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, D))).Directory.Id;
        var claim = new LockClaim(A, [Low], false) { Delegation = [Whole(Low)] };
        var command = new PosixProtocol.SetLocks(
            directory,
            new(_eos.Head(0).Op, 0, Eos.Identity.Caller.Root),
            "f",
            new(_inode),
            claim
        );
        var context = new Facts(_eos.Now, DirectoryModel.Settings);

        var decision = RangeLockRules.Set(_eos.State(directory), command, context, (_, _) => []);

        Assert.Matches(
            @"^a:w:0:9223372036854775807:\d+:d$",
            Assert.IsType<PosixProtocol.LocksSet>(Assert.Single(decision.Events)).Locks
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_lock_is_refused_exactly_if_another_mount_holds_a_conflicting_one(int seed)
    {
        var random = new Random(seed);
        var held = new Dictionary<ulong, RangeLock[]>
        {
            [1] = [],
            [2] = [],
            [3] = [],
        };
        var delegated = new Dictionary<ulong, RangeLock>();
        for (var step = 0; step < 500; step++)
        {
            var mount = (ulong)random.Next(1, 4);
            var first = random.Next(4);
            var range = new RangeLock((LockKind)random.Next(4), first, first + random.Next(2));
            RangeLock[] wanted = random.Next(3) == 0 ? [] : [range];
            var conflicts = held.Any(other =>
                other.Key != mount && other.Value.Any(one => wanted.Any(one.ConflictsWith))
            );

            var isLocal = delegated.TryGetValue(mount, out var granted) && wanted.All(granted.Covers);
            Assert.Equal(!conflicts, isLocal || TryClaim(mount, wanted));
            if (!conflicts)
                held[mount] = wanted;
        }

        bool TryClaim(ulong mount, RangeLock[] wanted)
        {
            var request = WithDelegation(Claim(mount, wanted));
            var response = _eos.Do(request);
            if (response is Unknown)
            {
                Assert.False(delegated.ContainsKey(mount), "a mount that waits cannot answer a recall");
                foreach (var recalled in delegated.Keys.Where(other => !IsDelegated(other)).ToList())
                {
                    delegated.Remove(recalled);
                    Assert.IsType<Done>(_eos.Do(Claim(recalled, held[recalled])));
                }

                response = _eos.Do(request);
            }

            if (response is Refused { Why: Errno.TryAgain })
                return false;
            Assert.IsType<Done>(response);
            delegated.Remove(mount);
            if (IsDelegated(mount))
                delegated[mount] = Whole(wanted[0]);
            return true;
        }
    }

    private static RangeLock Whole(RangeLock range) => new(range.Kind, 0, long.MaxValue);

    private static HoldLocks WithDelegation(HoldLocks request)
    {
        var claim = request.Claim with { Delegation = [.. request.Claim.Locks.Select(Whole)] };
        return request with { Claim = claim };
    }

    private HoldLocks Claim(ulong mount, params RangeLock[] locks) =>
        new(
            _eos.Head(0) with
            {
                Op = new(Guid.NewGuid(), 1),
                AnsweredBelow = 0,
            },
            F,
            _inode,
            new(mount, [.. locks], IsRenewal: false)
        );

    private bool TryDelegate(ulong mount, RangeLock range)
    {
        Assert.IsType<Done>(_eos.Do(WithDelegation(Claim(mount, range))));
        return IsDelegated(mount);
    }

    private bool IsDelegated(ulong mount) =>
        Assert.IsType<Locks>(_eos.Do(h => new ReadLocks(h, F, mount) { DelegatedInode = _inode })).DelegatedIn != 0;
}
