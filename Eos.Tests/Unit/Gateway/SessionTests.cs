using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests the table of recently active clients.</summary>
public sealed class SessionTests
{
    private static readonly Instant Noon = new(1_700_000_000_000_000_000);

    private static VirtualIdentity Identity(uint uid, string host = "h") =>
        new(new Caller(uid, uid), $"u{uid}", host, Proof.ClusterKey);

    [Fact]
    public void A_session_expires_after_five_idle_minutes()
    {
        var sessions = new Sessions(10);
        sessions.Heard(Identity(7), Noon);
        sessions.Heard(Identity(8), Noon + TimeSpan.FromMinutes(1));
        Assert.Equal([7u, 8u], Uids(sessions, Noon + Sessions.Idle - TimeSpan.FromSeconds(1)));
        Assert.Equal([8u], Uids(sessions, Noon + Sessions.Idle));
        Assert.Equal(TimeSpan.FromMinutes(4), Assert.Single(sessions.Read(Noon + Sessions.Idle)).Idle);
        sessions.Heard(Identity(7), Noon + Sessions.Idle);
        Assert.Equal([7u, 8u], Uids(sessions, Noon + Sessions.Idle));
    }

    [Fact]
    public void A_full_session_table_evicts_the_longest_idle_sessions()
    {
        var sessions = new Sessions(4);
        for (uint uid = 1; uid <= 5; uid++)
            sessions.Heard(Identity(uid), Noon + TimeSpan.FromSeconds(uid));
        Assert.Equal([3u, 4u, 5u], Uids(sessions, Noon + TimeSpan.FromSeconds(5)));
    }

    private static uint[] Uids(Sessions sessions, Instant now) => [.. sessions.Read(now).Select(s => s.Uid)];
}
