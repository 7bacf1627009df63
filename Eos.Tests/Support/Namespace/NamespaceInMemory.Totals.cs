using Eos.Namespace;
using Eos.Operations;

namespace Eos.Tests.Support;

public sealed partial class NamespaceInMemory
{
    public static TimeSpan CacheTime => TimeSpan.FromHours(1);

    internal GatewaysInMemory Gateways => field ??= new(this);

    /// <summary>The path cache of the gateway that runs the next requests, one of <see cref="Gateways"/>.</summary>
    internal PathCache Gateway
    {
        get => field ??= Gateways.Add();
        set;
    }

    /// <summary>Runs an action as if on another gateway, which has an empty path cache.</summary>
    public void AtAnotherGateway(Action act)
    {
        var own = Gateway;
        ClearPathCache();
        act();
        Gateway = own;
    }

    /// <summary>Clears the gateway's path cache.</summary>
    public void ClearPathCache() => Gateway = Gateways.Add();

    /// <summary>Returns the number of a directory's journal writes so far.</summary>
    public int CommitsOf(Kernel.DirectoryId directory) => Activate(directory).Commits;

    /// <summary>Advances time until all directories have reported their totals to their parents.</summary>
    public void Settle()
    {
        for (var turn = 0; turn < 100 && _directories.Values.Any(d => d.State.Totals.IsDue); turn++)
        {
            Now += TimeSpan.FromSeconds(10);
            foreach (var id in _directories.Keys.ToList())
                Deliver(id, new DirectoryProtocol.TotalsTick());
        }
        AddFilesystem(1);
    }
}
