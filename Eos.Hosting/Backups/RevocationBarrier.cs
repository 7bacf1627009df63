using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host;

/// <summary>
/// Delays the acknowledgement of a revocation until the running members have stored it in their summaries, so that it
/// outlives the metadata store, and replaces it with an error if none has. The same applies to a command that finds
/// nothing to change, since it may be the repetition after that error. Other changes pass at once.
/// </summary>
internal sealed class RevocationBarrier : ReceiveActor
{
    /// <summary>The noun of the order by which a node stores its summary.</summary>
    public const string Noun = "summary";

    /// <summary>The number of disk-only nodes that store a summary too, as the members may have no disks.</summary>
    private const int MaxDiskNodes = 2;

    /// <summary>The max wait for the first member. The revocation is in effect meanwhile.</summary>
    public static readonly TimeSpan TimeoutForAny = TimeSpan.FromSeconds(6);

    /// <summary>The max wait for the other members, so that a silent one delays a revocation only briefly.</summary>
    private static readonly TimeSpan TimeoutForAll = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private static readonly Refusal NotStored = new(
        Errno.TryAgain,
        "the change is in effect, but a restore of the metadata could undo it, because no node has recorded it yet; "
            + "repeat the command"
    );

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Func<IEnumerable<ActorSelection>> _members;

    /// <param name="members">Returns the admin actors of the running nodes that keep a summary.</param>
    public RevocationBarrier(IActorRef instance, Func<IEnumerable<ActorSelection>> members)
    {
        _members = members;
        instance.Tell(new InstanceProtocol.HoldAcknowledgements(), Self);
        Receive<InstanceProtocol.Acknowledgement>(held =>
        {
            if (held.Edits is { } edits && !edits.Any(edit => Revokes(held.State, edit)))
                Sender.Tell(held.Reply);
            else
                WaitForSummariesAsync(held).PipeTo(Sender);
        });
    }

    public static void Start(ActorSystem system, IActorRef instance, NodeRoster roster)
    {
        var cluster = Cluster.Get(system);
        Func<IEnumerable<ActorSelection>> members = () =>
            cluster
                .State.Members.Except(cluster.State.Unreachable)
                .Where(member => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp)
                .Where(member => !system.IsEmbedded() || system.MayHaveGateway(member))
                .Select(member => member.Address)
                .Union([cluster.SelfAddress])
                .Union(DiskNodes())
                .Select(address => system.ActorSelection($"{address}/user/{Name}"));
        system.ActorOf(Props.Create(() => new RevocationBarrier(instance, members)), "revocation-barrier");

        IEnumerable<Address> DiskNodes() =>
            roster.Last.Format < Levels.SafeDefaultsFormat
                ? []
                : roster.Linked.Addresses.OrderBy(address => $"{address}", StringComparer.Ordinal).Take(MaxDiskNodes);
    }

    /// <summary>Checks whether an edit may end access that a restore would otherwise bring back.</summary>
    private static bool Revokes(InstanceState state, RowEdit edit) =>
        edit switch
        {
            { Section: "", Key: CapabilityKeyBook.Key } => true,
            { Section: AccountSections.Share, Before: not null } => true,
            { Section: AccountSections.Unrestored } => true,
            { Section: AccountSections.User, Before: not null } when AccountSummary.ChangesStatus(edit) => true,
            _ => Revocations.Contains(edit.Section, edit.Key)
                || (edit.Before is not null && Revocations.IsTokenGeneration(edit.Section, edit.Key))
                || Entitlements
                    .Of(state, edit.Section, edit.Key, edit.Before)
                    .Except(Entitlements.Of(state, edit.Section, edit.Key, edit.After))
                    .Any(),
        };

    /// <summary>Asks again after a failure, which may be brief, as during an election.</summary>
    private static async Task<bool> StoreAsync(ActorSelection member, Order order)
    {
        using var timeout = new CancellationTokenSource(TimeoutForAny);
        using var retries = new PeriodicTimer(RetryInterval);
        try
        {
            while (true)
            {
                var reply = await member.Ask<INodeReply>(order, TimeoutForAny, timeout.Token).ConfigureAwait(false);
                if (reply is not Admin.NodeAdminProtocol.Failed)
                    return reply is Answer;
                await retries.WaitForNextTickAsync(timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<InstanceProtocol.IReply> WaitForSummariesAsync(InstanceProtocol.Acknowledgement held)
    {
        var order = new Order(Noun, "store", [$"{held.State.Changes}"], NoOptions, IsFirst: false);
        var stored = _members().Select(member => StoreAsync(member, order)).ToList();
        await ((Task)Task.WhenAll(stored).WaitAsync(TimeoutForAll)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
        await foreach (var one in Task.WhenEach(stored).ConfigureAwait(false))
            if (await one.ConfigureAwait(false))
                return held.Reply;

        _log.Warning("change {0} is in effect, but no node has stored it in its summary yet", held.State.Changes);
        return new InstanceProtocol.NotChanged(NotStored);
    }
}
