using System.Threading.Channels;
using Akka.Actor;
using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Callers;

/// <summary>
/// Serves CLI clients that have no cluster key, over any authenticated connection. Each request must carry a ticket
/// that a node issued to the connection's caller; other requests are rejected.
/// </summary>
internal sealed class ClientConnectionHandler(
    ActorSystem system,
    IActorRef gateway,
    TicketKeys keys,
    TimeSpan ticketLifetime,
    IClock clock
)
{
    private const int MaxQueuedFrames = 1024;

    /// <summary>The max size of a request from an unauthenticated caller, in bytes.</summary>
    private const int MaxAnonymousRequestBytes = 256 << 10;

    private readonly CallerResolver _callers = new(new TicketSigner(keys.Signing, ticketLifetime, clock));

    /// <summary>Serves a connection until the client closes it.</summary>
    /// <param name="tooMany">The error with which to reject all requests, or null.</param>
    /// <exception cref="InvalidDataException">The client sent an unexpected message.</exception>
    public async Task RunAsync(Stream stream, CallerCredentials caller, string? tooMany, CancellationToken cancel)
    {
        // The thread that has a response starts the non-blocking write; waking another thread costs more.
        var frames = Channel.CreateBounded<byte[]>(
            new BoundedChannelOptions(MaxQueuedFrames) { SingleReader = true, AllowSynchronousContinuations = true }
        );
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (tooMany is not null)
            end.CancelAfter(ConnectionBudget.RejectionLinger);
        var answers = system.ActorOf(ActorFactory.Props(() => new ResponseWriter(frames.Writer)));
        var writing = WriteAsync(frames.Reader, stream, end);
        var renewing = RenewAsync(caller, frames.Writer, end.Token);
        var max = caller.Identity.Credentials == Proof.None ? MaxAnonymousRequestBytes : SocketFrames.Most;
        try
        {
            while (await SocketFrames.ReadAsync(stream, max, end.Token).ConfigureAwait(false) is { } message)
            {
                await WorkQueue.Shared.LendThread();
                if (message is string)
                    await frames.Writer.WriteAsync(TicketFor(caller), end.Token).ConfigureAwait(false);
                else if (message is GatewayProtocol.IRequest refused && tooMany is not null)
                    answers.Tell(new GatewayProtocol.Refused(refused.Head.Op, Errno.Busy, tooMany));
                else if (message is GatewayProtocol.IRequest request && Check(request.Head.Claim, caller) is { } no)
                    answers.Tell(GatewayProtocol.Refused.For(request.Head.Op, no));
                else if (message is GatewayProtocol.IRequest or GatewayProtocol.Acknowledge or GatewayProtocol.Abandon)
                    gateway.Tell(message, answers);
                else
                    throw new InvalidDataException($"unexpected message {message.GetType().Name} from a client");
            }
        }
        finally
        {
            system.Stop(answers);
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(writing, renewing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WriteAsync(ChannelReader<byte[]> frames, Stream stream, CancellationTokenSource end)
    {
        try
        {
            await foreach (var frame in frames.ReadAllAsync(end.Token).ConfigureAwait(false))
                await stream.WriteAsync(frame, end.Token).ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sends a new ticket before the last one expires, and whenever the signing key changes.</summary>
    private async Task RenewAsync(CallerCredentials caller, ChannelWriter<byte[]> frames, CancellationToken cancel)
    {
        while (true)
        {
            var replaced = keys.Replaced();
            await frames.WriteAsync(TicketFor(caller), cancel).ConfigureAwait(false);
            await replaced.WaitAsync(ticketLifetime / 3, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    internal static Refusal OtherCallerError() =>
        new(Errno.NotPermitted, "the ticket was issued to another caller") { Reason = ErrorReason.TicketOutdated };

    internal static Refusal OtherProtocolError(string protocol) =>
        new(Errno.NotPermitted, $"the request arrived over {protocol}, but states another protocol")
        {
            Reason = ErrorReason.TicketOutdated,
        };

    private byte[] TicketFor(CallerCredentials caller) => SocketFrames.OfTicket(_callers.TicketFor(caller));

    /// <summary>Returns an error unless the request's ticket and protocol match the connection's caller.</summary>
    private Refusal? Check(GatewayProtocol.Claim claim, CallerCredentials caller)
    {
        var (ticket, refusal) = keys.Open(claim.Ticket, clock.Now);
        if (ticket is null)
            return refusal;
        if (ticket != CallerResolver.Unsigned(caller) with { Expires = ticket.Expires })
            return OtherCallerError();

        // Rules for tokens and trusted proxy hosts rely on the protocol that a request states.
        return caller.Identity.Credentials == Proof.UnixSocket || claim.Door == caller.Protocol
            ? null
            : OtherProtocolError(caller.Protocol);
    }

    /// <summary>Queues the gateway's responses for one connection. Disconnects a client that stops reading.</summary>
    private sealed class ResponseWriter : ReceiveActor
    {
        public ResponseWriter(ChannelWriter<byte[]> frames) =>
            Receive<GatewayProtocol.IReply>(reply =>
            {
                if (!frames.TryWrite(SocketFrames.Encode(reply)))
                    frames.TryComplete();
            });
    }
}
