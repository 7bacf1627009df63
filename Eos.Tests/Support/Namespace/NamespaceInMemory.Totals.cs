using Eos.Namespace;
using Eos.Operations;

namespace Eos.Tests.Support;

public sealed partial class NamespaceInMemory
{
    public static TimeSpan CacheTime => TimeSpan.FromHours(1);

    private static PathCache NewCache() => new(CacheTime, 2 * CacheTime, 1000);

    /// <summary>Runs an action as if on another gateway, leaving this gateway's path cache unchanged.</summary>
    public void AtAnotherGateway(Action act)
    {
        var own = _cache;
        ClearPathCache();
        act();
        _cache = own;
    }

    /// <summary>Clears the gateway's path cache.</summary>
    public void ClearPathCache() => _cache = NewCache();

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
