using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Eos.Admin;
using Eos.Host;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Cluster;

/// <summary>Tests when a change is acknowledged, with two members that the test answers for.</summary>
public sealed class RevocationBarrierTests : IAsyncLifetime, IInstanceBook
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly NodeAdminProtocol.Answer Stored = new("node", [], []);

    private readonly InstanceInMemory _store = new();
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Channel<IActorRef> _askers = Channel.CreateUnbounded<IActorRef>();
    private ActorSystem _system = null!;
    private IActorRef _instance = null!;

    public async Task InitializeAsync()
    {
        _system = ActorSystem.Create("barrier", ConfigurationFactory.ParseString("akka.loglevel = OFF"));
        var settings = InstanceSettings.From(new Settings(Settings.Reference, "eos.configuration"));
        _instance = _system.ActorOf(InstanceActor.Props(this, settings, SystemClock.Instance, ActorRefs.Nobody));
        var member = _system.ActorSelection(_system.ActorOf(Props.Create(() => new Member(_askers.Writer))).Path);
        Func<IEnumerable<ActorSelection>> members = () => [member, member];
        var barrier = _system.ActorOf(Props.Create(() => new RevocationBarrier(_instance, members)));
        await barrier.Ask<ActorIdentity>(new Identify(0), Timeout);
        await ChangeAsync(_ops.Next(), "digest");
    }

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public void A_change_that_revokes_nothing_asks_no_member() => Assert.Equal(0, _askers.Reader.Count);

    [Fact]
    public async Task A_revocation_and_its_retry_wait_for_a_summary_but_not_for_a_silent_member()
    {
        var op = _ops.Next();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var acknowledged = ChangeAsync(op, null);
            var asker = await _askers.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
            await _askers.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
            Assert.False(acknowledged.IsCompleted);

            asker.Tell(Stored);

            await acknowledged;
        }
    }

    [Fact]
    public async Task A_revocation_and_its_repetitions_fail_until_a_member_has_stored_it()
    {
        var removal = Revision.None.And(AccountSections.Password, "laptop", null);
        Revision[] attempts = [removal, removal, Revision.Refuse(Errno.NoEntry, "no such password")];

        foreach (var reply in await Task.WhenAll(attempts.Select(RevokeAsync)))
            Assert.Equal(Errno.TryAgain, Assert.IsType<InstanceProtocol.NotChanged>(reply).Refusal.Why);

        for (var unanswered = 0; unanswered < 2 * attempts.Length; unanswered++)
            await NextAskerAsync();
        var repeated = RevokeAsync(removal);
        (await NextAskerAsync()).Tell(Stored);
        (await NextAskerAsync()).Tell(Stored);
        Assert.IsType<InstanceProtocol.Changed>(await repeated);

        Task<IActorRef> NextAskerAsync() => _askers.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

        Task<InstanceProtocol.IReply> RevokeAsync(Revision revision) =>
            _instance.Ask<InstanceProtocol.IReply>(
                new InstanceProtocol.Change(_ops.Next(), _ => revision) { MayRevoke = true },
                Timeout
            );
    }

    Task<IAnswer> IInstanceBook.ReadAsync(ReadConfiguration question, TimeSpan within) =>
        Task.FromResult(_store.Configuration.Read(question));

    Task<IAnswer> IInstanceBook.WriteAsync(SetConfiguration entry, TimeSpan within) =>
        Task.FromResult(_store.Configuration.Set(entry, default));

    private Task<InstanceProtocol.Changed> ChangeAsync(OpId op, string? password) =>
        _instance.Ask<InstanceProtocol.Changed>(
            new InstanceProtocol.Change(op, _ => Revision.None.And(AccountSections.Password, "laptop", password)),
            Timeout
        );

    private sealed class Member : ReceiveActor
    {
        public Member(ChannelWriter<IActorRef> askers) =>
            Receive<NodeAdminProtocol.Order>(_ =>
            {
                askers.TryWrite(Sender);
            });
    }
}
