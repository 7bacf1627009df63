using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class AdmissionTurnTests
{
    private readonly StoppedClock _clock = new();

    [Fact]
    public void A_flood_on_a_shared_client_delays_neither_other_users_nor_reads()
    {
        var admission = Create(4096, 1024, 10_000);
        Assert.Equal(16, Enter(admission, "ann", 0, 2000));
        Assert.Equal(1, Enter(admission, "bob", 5000, 1));
        Assert.True(admission.Enter(Op(5001), "ann", isRead: true, "http", 5001));

        // The window has narrowed to two.
        Assert.Empty(Enumerable.Range(0, 14).SelectMany(n => admission.Leave(Op(n))).ToList());
        Assert.Equal([16], admission.Leave(Op(14)).ToList());
    }

    [Fact]
    public void Waiting_users_take_turns_and_a_full_queue_drops_from_the_longest()
    {
        var admission = Create(1, 1, 6);
        Enter(admission, "ann", 0, 50);
        Enter(admission, "bob", 100, 2);

        List<int> order = [0];
        while (admission.Waiting > 0)
            order.Add(admission.Leave(Op(order[^1])).Single());
        Assert.Equal([0, 1, 100, 2, 101, 3, 4], order);
    }

    [Fact]
    public void Requests_that_do_not_end_leave_the_window()
    {
        var admission = Create(100, 100, 100);
        Enter(admission, "ann", 0, 17);
        Assert.Empty(admission.TakeAdmitted());
        _clock.Advance(TimeSpan.FromMilliseconds(250));
        Assert.Equal([16], admission.TakeAdmitted().ToList());
    }

    [Theory]
    [InlineData(1000u, true, 1000u)]
    [InlineData(1000u, false, "192.0.2.1")]
    [InlineData(VirtualIdentity.NobodyId, true, "192.0.2.1")]
    public void Anonymous_and_rejected_callers_take_turns_by_address(uint uid, bool isValid, object expected)
    {
        var who = new VirtualIdentity(new Caller(uid, uid), "", "", Proof.None);
        var caller = new Mapped(who, isValid ? null : ClaimRules.LoginRequired);
        Assert.Equal(expected, RequestTurns.UserOf(new(0, 0, "", "192.0.2.1", ""), caller));
    }

    [Fact]
    public void Every_request_starts_once_within_the_limit() => Seeds.ForAll(200, random =>
        {
            var limit = random.Next(1, 30);
            var admission = Create(limit, random.Next(1, 5), 100);
            var open = Enumerable.Range(0, 60).ToList();
            var running = new List<int>();
            while (open.Count > 0)
            {
                var n = open[random.Next(open.Count)];
                _clock.Advance(TimeSpan.FromMilliseconds(random.Next(20)));
                if (admission.Enter(Op(n), n % 3, n % 2 == 0, random.Next(2), n))
                    running.Add(n);
                else if (running.Remove(n) && open.Remove(n))
                    running.AddRange(admission.Leave(Op(n)));
                Assert.Equal(running.Count, admission.Running);
                Assert.InRange(running.Count, Math.Min(1, admission.Waiting), limit);
            }
            Assert.Equal((0, 0), (admission.Running, admission.Waiting));
        });

    private static OpId Op(int number) => new(default, (ulong)number);

    private static int Enter(Admission<int> admission, string user, int first, int count) =>
        Enumerable.Range(first, count).Count(n => admission.Enter(Op(n), user, isRead: false, "http", n));

    private Admission<int> Create(int running, int perClient, int waiting) =>
        new(running, perClient, waiting) { Window = 2, Clock = _clock };
}
