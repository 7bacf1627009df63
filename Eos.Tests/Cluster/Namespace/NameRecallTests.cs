using Akka.Actor;
using Akka.TestKit;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests the leases on names between real directories and a real worker. The test holds back messages on their link,
/// and controls the clock of the leases. <see cref="EosInProcess.Client"/> stands for another node.
/// </summary>
public sealed class NameRecallTests : ActorTest
{
    private const string Out = "/eos/dev/out",
        Old = "/eos/dev/old";

    private readonly StoppedClock _clock = new();
    private readonly NamespaceInMemory _requests = new();
    private readonly EosInProcess _eos;
    private readonly OperationFacts _facts;
    private readonly IActorRef _gateway;
    private readonly TestProbe _held;
    private volatile Predicate<object> _holds = _ => false;
    private volatile bool _isMember = true;

    public NameRecallTests()
    {
        var node = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        var holders = new LeaseHolders(Sys, "gateway", () => _isMember ? [node] : []) { Clock = _clock };
        _eos = new EosInProcess(Sys, SystemClock.Instance, CreateTestProbe(), null, holders);
        _held = CreateTestProbe();
        var cache = new PathCache(NameGrant.MaxTerm, NameGrant.MaxTerm, 100) { Leases = new(_clock) };
        _facts = _requests.Facts with { Cache = cache };
        var parts = _eos.Parts with { Directories = Sys.ActorOf(LinkTo(_eos.Directories)) };
        var recalls = LinkTo(Sys.ActorOf(Props.Create(() => new MovedNamesActor(cache))));
        _gateway = Sys.ActorOf(Props.Create(() => new WorkerParent(parts, recalls)), "gateway");
    }

    [Fact]
    public async Task A_rename_waits_for_a_command_that_is_on_its_way_into_the_directory()
    {
        await CreateFileAsync();
        _holds = message => message is TimedCommand;
        Run(new RemoveFile(_requests.Head(), $"{Out}/f"));
        _held.ExpectMsg<TimedCommand>();

        _holds = message => message is TimedCommand or NameMoved;
        var rename = _eos.Client.RenameAsync(Out, Old);
        _held.FishForMessage<NameMoved>(_ => true);
        _holds = message => message is TimedCommand;
        _held.FishForMessage<TimedCommand>(_ => true);
        _held.FishForMessage<TimedCommand>(_ => true);
        Assert.False(rename.IsCompleted);

        _holds = _ => false;
        ExpectMsg<Done>();
        await rename;
        Assert.Equal(Errno.NoEntry, (await Assert.ThrowsAsync<EosException>(() => StatAsync($"{Old}/f"))).Why);
    }

    [Fact]
    public async Task A_command_of_a_gateway_that_was_outwaited_is_not_applied()
    {
        await CreateFileAsync();
        _holds = message => message is TimedCommand or NameMoved;
        Run(new RemoveFile(_requests.Head(), $"{Out}/f"));
        _held.ExpectMsg<TimedCommand>();

        var rename = _eos.Client.RenameAsync(Out, Old);
        _held.FishForMessage<NameMoved>(_ => true);
        _clock.Advance(NameGrant.MaxTerm);
        await rename;
        await _eos.PutAsync($"{Old}/f");
        _holds = _ => false;

        Assert.Equal(Errno.NoEntry, ExpectMsg<Refused>().Why);
        await StatAsync($"{Old}/f");
    }

    [Fact]
    public async Task A_rename_does_not_wait_for_a_gateway_that_has_been_removed_from_the_cluster()
    {
        await CreateFileAsync();
        _holds = message => message is NameMoved;
        var rename = _eos.Client.RenameAsync(Out, Old);
        _held.ExpectMsg<NameMoved>();
        _held.ExpectMsg<NameMoved>();
        Assert.False(rename.IsCompleted);

        _isMember = false;

        await rename;
    }

    [Fact]
    public async Task A_confirmation_counts_although_the_recall_has_been_repeated_meanwhile()
    {
        await CreateFileAsync();
        _holds = message => message is NameMoved;
        var rename = _eos.Client.RenameAsync(Out, Old);
        _held.ExpectMsg<NameMoved>();
        var firstAsker = _held.LastSender;
        _held.ExpectMsg<NameMoved>();

        firstAsker.Tell(new NameForgotten());

        await rename;
    }

    [Fact]
    public async Task A_restarted_directory_recalls_the_leases_of_its_predecessor()
    {
        await CreateFileAsync();
        var id = new DirectoryId((await StatAsync("/eos/dev")).Id);
        var parent = Watch(await _eos.Directories.Ask<IActorRef>(id, RemainingOrDefault));
        parent.Tell(new DirectoryProtocol.Stop());
        ExpectTerminated(parent);

        await _eos.Client.RenameAsync(Out, Old);

        Run(new Stat(_requests.Head(), $"{Out}/f"));
        Assert.Equal(Errno.NoEntry, ExpectMsg<Refused>().Why);
    }

    [Fact]
    public async Task A_deadline_on_the_clock_of_another_process_is_sent_again_on_the_right_one()
    {
        await CreateFileAsync();
        var directory = new DirectoryId((await StatAsync(Out)).Id);
        _facts.Locations.LearnTime(directory, new(Guid.Empty, NameLeases.Never - TimeSpan.FromDays(1)), _clock.Now);
        _holds = message => message is TimedCommand { Deadline.Process: var process } && process != Guid.Empty;

        Run(new RemoveFile(_requests.Head(), $"{Out}/f"));

        var repeated = _held.ExpectMsg<TimedCommand>();
        Assert.Equal(ProcessTime.ThisProcess, repeated.Deadline.Process);
        await StatAsync($"{Out}/f");
        _eos.Directories.Tell(repeated, _held.LastSender);
        ExpectMsg<Done>();
    }

    [Fact]
    public async Task Rmdir_responds_after_two_commits_and_repeats_its_last_step_until_that_is_answered()
    {
        await _eos.Client.MakeDirectoryAsync(Out);
        _holds = message => message is DirectoryProtocol.Bury;

        Run(new RemoveDirectory(_requests.Head(), Out));

        ExpectMsg<Done>();
        _held.ExpectMsg<DirectoryProtocol.Bury>();
        _eos.Directories.Tell(_held.ExpectMsg<DirectoryProtocol.Bury>(), _held.LastSender);
        Assert.True(_held.FishForMessage<GatewaySignals.Finished>(_ => true).IsDone);
    }

    private Task<Entry> StatAsync(string path) => _eos.Client.StatAsync(path);

    /// <summary>Creates a file, and has the gateway lease its path.</summary>
    private async Task CreateFileAsync()
    {
        await _eos.Client.MakeDirectoryAsync(Out);
        await _eos.PutAsync($"{Out}/f");
        Run(new Stat(_requests.Head(), $"{Out}/f"));
        ExpectMsg<GatewayProtocol.Status>();
        _held.ExpectMsg<GatewaySignals.Finished>();
    }

    private void Run(IRequest request)
    {
        var root = new VirtualIdentity(Caller.Root, "root", "here", Proof.ClusterKey);
        var operation = Routes.FindOperation(request, root, _facts)!;
        _gateway.Tell(new GatewaySignals.Run(operation, request.Head.Op, "", TestActor, _facts), _held);
    }

    private Props LinkTo(IActorRef target)
    {
        Func<object, IActorRef> route = message => _holds(message) ? _held.Ref : target;
        return Props.Create(() => new Link(route));
    }

    private sealed class Link : ReceiveActor
    {
        public Link(Func<object, IActorRef> route) => ReceiveAny(message => route(message).Forward(message));
    }

    /// <summary>Gives the workers and the recipient of recalls the paths that they have in a gateway.</summary>
    private sealed class WorkerParent : ReceiveActor
    {
        public WorkerParent(GatewayParts parts, Props recalls)
        {
            IActorRef observer = ActorRefs.Nobody;
            Context.ActorOf(recalls, NameMoved.Recipient);
            Receive<GatewaySignals.Run>(run =>
            {
                observer = Sender;
                Context.ActorOf(RequestWorker.Props(parts)).Tell(run);
            });
            Receive<GatewaySignals.Finished>(finished => observer.Tell(finished));
        }
    }
}
