using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Connects the product's commit loop to the simulated clock, gateway and links.</summary>
internal static class SimClientCommits
{
    public static Task CommitAsync(this SimServers world, IUpdateWriter writer)
    {
        var retries = new TransferRetryPolicy(TransferRetryPolicy.DefaultTimeout)
        {
            Clock = world.Eos,
            Pause = world.Loop.PauseAsync,
            Seed = 1,
        };
        return new UpdateCommit(writer, retries).RunAsync();
    }

    /// <summary>Opens a file, and throws any other response as a client's link does.</summary>
    public static Redirect Open(this SimServers world, Func<Head, IRequest> request, uint uid = 0) =>
        world.Ask(request, uid) switch
        {
            Redirect redirect => redirect,
            Refused refused => throw refused.Refusal.ToException(),
            _ => throw new EosException(Errno.NoNetwork, "no gateway answered in time"),
        };

    /// <summary>Reports the failure of a simulated link as a client's connection does.</summary>
    public static async Task<T> AsClientAsync<T>(Task<T> transfer)
    {
        try
        {
            return await transfer;
        }
        catch (PeerFault fault)
        {
            throw new TransferFault(fault.Fs, fault.Why, fault.Message) { Reason = fault.Reason };
        }
    }
}
