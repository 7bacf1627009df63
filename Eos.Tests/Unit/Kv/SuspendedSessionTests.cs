using System.Collections.Immutable;
using Eos.Journal;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests when a node may go on after its session has expired.</summary>
public sealed class SuspendedSessionTests
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);

    private readonly KvBench _kv = new();
    private readonly Fence _session;
    private readonly Fence _shard;

    public SuspendedSessionTests()
    {
        SetFormat(Levels.ResumedSessionsFormat);
        _session = Start("a");
        _shard = new Fence("shard", _kv.Give<LeaseGranted>(new AcquireBound("shard", "a", _session)).Token);
        _kv.Give<LeaseGranted>(new AcquireRole("master", "a", 10 * Duration, NodeSession.Prefix));
        _kv.Now += 2 * Duration;
    }

    [Fact]
    public void A_node_keeps_its_session_leases_and_writes_if_nobody_took_over()
    {
        _kv.Give<Done>(new AppendJournal("d", _shard, 0, [new byte[1]], []));

        Assert.Equal(_session.Token, _kv.Give<LeaseGranted>(Renewal(_session)).Token);

        _kv.Give<LeaseHeld>(new AcquireBound("shard", "b", Start("b")));
        _kv.Give<LeaseHeld>(new AcquireRole("master", "b", Duration, NodeSession.Prefix));
    }

    [Theory]
    [InlineData("shard")]
    [InlineData("role")]
    [InlineData("session")]
    public void A_session_ends_when_another_node_takes_over(string what)
    {
        var other = Start("b");

        _kv.Give<LeaseGranted>(
            what switch
            {
                "shard" => new AcquireBound("shard", "b", other),
                "role" => new AcquireRole("master", "b", Duration, NodeSession.Prefix),
                _ => new AcquireLease(_session.Lease, "downing", TimeSpan.FromMilliseconds(1)),
            }
        );

        _kv.Give<Refused>(Renewal(_session));
        _kv.Give<Refused>(new ClaimJournal("d", _shard));
    }

    [Fact]
    public void The_first_node_to_recover_gives_time_to_those_that_expired_with_it()
    {
        _kv.Now += 2 * Duration;
        var first = Start("b");
        Start("c");
        _kv.Now += 2 * Duration;

        _kv.Give<LeaseGranted>(Renewal(first));

        var sessions = _kv.Ask<Leases>(new LookAtLeases(NodeSession.Prefix)).Rows;
        Assert.Equal(["b", "c"], sessions.Where(row => row.Remaining > TimeSpan.Zero).Select(row => row.Holder));
    }

    [Fact]
    public void An_expiry_is_final_in_format_7()
    {
        SetFormat(7);

        _kv.Give<Refused>(Renewal(_session));
        _kv.Give<Refused>(new ClaimJournal("d", _shard));
    }

    private static RenewLease Renewal(Fence session) => new(session.Lease, session.Token, Duration);

    private Fence Start(string node)
    {
        var granted = _kv.Give<LeaseGranted>(new AcquireLease(NodeSession.Prefix + node, node, Duration));
        return new Fence(granted.Name, granted.Token);
    }

    private void SetFormat(int format)
    {
        var rows = ImmutableSortedDictionary<string, string?>.Empty;
        _kv.Apply(new SetConfiguration(null, rows.Add(Eos.Kv.SystemConfiguration.FormatKey, $"{format}"), null));
    }
}
