using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Host;
using Eos.Kernel;

namespace Eos.Hosting;

/// <summary>
/// Lets a new node find its instance through the application's cluster and join any serving member. Only the oldest
/// member creates a new instance, and only when enough members are up and all are new: a node that has lost its data
/// must not create a second instance. Messages are strings, which need no serializer.
/// </summary>
internal sealed class Bootstrap(ActorSystem system, string role, int voters)
{
    private const string Name = "eos-bootstrap",
        Invite = "invite",
        Admit = "admit",
        New = "new",
        Starting = "starting",
        Token = "token",
        Grant = "grant",
        Error = "error";

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10),
        PollInterval = TimeSpan.FromMilliseconds(300),
        LogInterval = TimeSpan.FromSeconds(10);

    private volatile bool _isNew;

    /// <summary>Starts responding to other members.</summary>
    /// <param name="admin">Returns null until this node serves.</param>
    public void Listen(bool isNew, Func<NodeAdmin?> admin)
    {
        _isNew = isNew;
        Func<string, Task<string>> answer = request => RespondAsync(request, admin());
        ((ExtendedActorSystem)system).SystemActorOf(Props.Create(() => new Responder(answer)), Name);
    }

    /// <summary>Returns a join token, or null if this node must create the instance.</summary>
    public async Task<JoinToken?> FindInstanceAsync(CancellationToken cancel)
    {
        await Membership.WaitUntilUpAsync(system, cancel);
        for (var logAt = BootClock.Instance.Now + LogInterval; ; await Task.Delay(PollInterval, cancel))
        {
            var members = Membership.WithRole(system, role);
            var answers = await Task.WhenAll(members.Select(member => InviteAsync(member.Address, cancel)));
            foreach (var (member, answer) in members.Zip(answers))
            {
                if (answer.Split(' ') is not [Token, var token])
                    continue;
                _isNew = false;
                return JoinToken.Parse(token) with { Relay = (request, c) => RelayAsync(member.Address, request, c) };
            }
            var isOldest = members.FirstOrDefault()?.Address == Cluster.Get(system).SelfAddress;
            if (isOldest && members.Count >= voters && answers.All(answer => answer == New))
            {
                _isNew = false;
                return null;
            }
            if (BootClock.Instance.Now < logAt)
                continue;
            logAt = BootClock.Instance.Now + LogInterval;
            var seen = string.Join(", ", members.Zip(answers, (member, answer) => $"{member.Address}: {answer}"));
            system.Log.Warning(
                "Eos is waiting for a serving node, or for {0} new nodes. Current members: {1}",
                voters,
                seen
            );
        }
    }

    private async Task<string> InviteAsync(Address member, CancellationToken cancel)
    {
        try
        {
            await Select(member).ResolveOne(AskTimeout, cancel); // Fails at once if the member has not started Eos.
            return await Select(member).Ask<string>(Invite, AskTimeout, cancel);
        }
        catch (Exception e) when (e is AskTimeoutException or ActorNotFoundException)
        {
            return "no Eos";
        }
    }

    private async Task<byte[]> RelayAsync(Address member, byte[] request, CancellationToken cancel)
    {
        try
        {
            var answer = await Select(member)
                .Ask<string>($"{Admit} {Convert.ToBase64String(request)}", AskTimeout, cancel);
            return answer.Split(' ', 3) switch
            {
                [Grant, var grant] => Convert.FromBase64String(grant),
                [Error, var errno, var text] => throw new EosException(Enum.Parse<Errno>(errno), text),
                _ => throw new EosException(Errno.TryAgain, $"Eos is starting at {member}"),
            };
        }
        catch (AskTimeoutException)
        {
            throw new EosException(Errno.TryAgain, $"{member} does not answer");
        }
    }

    private async Task<string> RespondAsync(string request, NodeAdmin? admin)
    {
        if (admin is null)
            return _isNew ? New : Starting;
        try
        {
            if (request.Split(' ') is not [Admit, var sealedRequest])
                return $"{Token} {await admin.InviteAsync()}";
            var grant = await admin.Invitations.AdmitAsync(Convert.FromBase64String(sealedRequest));
            return $"{Grant} {Convert.ToBase64String(grant)}";
        }
        catch (EosException refusal)
        {
            return $"{Error} {refusal.Why} {refusal.Message}";
        }
    }

    private ActorSelection Select(Address member) => system.ActorSelection(new RootActorPath(member) / "system" / Name);

    private sealed class Responder : ReceiveActor
    {
        public Responder(Func<string, Task<string>> answer) =>
            Receive<string>(request => answer(request).PipeTo(Sender));
    }
}
