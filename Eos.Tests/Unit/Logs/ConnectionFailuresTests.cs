using Akka.Event;
using Akka.Remote.Transport;
using Eos.Logs;

namespace Eos.Tests.Unit.Logs;

public sealed class ConnectionFailuresTests
{
    private const string Reason = "b:2552 can't be reached: Connection refused";

    [Fact]
    public void An_error_for_an_unreachable_peer_becomes_a_warning_without_a_cause()
    {
        var cause = new IOException("outer", new InvalidAssociationException(Reason, new IOException("inner")));

        var line = ConnectionFailures.Shorten(new Akka.Event.Error(cause, "remoting", GetType(), "failed"));

        Assert.Equal(LogLevel.WarningLevel, line.LogLevel());
        Assert.Equal($"failed: {Reason}", line.Message.ToString());
        Assert.Null(line.Cause);
    }

    [Fact]
    public void A_stack_trace_in_the_warning_for_a_gated_address_is_removed()
    {
        const string start = "Tried to associate with unreachable remote address [akka.tcp://eos@b:2552]. Caused by: ";
        var cause = new InvalidAssociationException(Reason, new IOException("inner"));

        var line = ConnectionFailures.Shorten(new Warning("remoting", GetType(), $"{start}[{cause}]"));

        Assert.Equal($"{start}[{Reason}]", line.Message.ToString());
    }

    [Fact]
    public void An_unexpected_error_keeps_its_cause()
    {
        var error = new Akka.Event.Error(new InvalidOperationException("bug"), "remoting", GetType(), "failed");

        Assert.Same(error, ConnectionFailures.Shorten(error));
    }
}
