using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Tests.Support;

public sealed partial class NamespaceInMemory
{
    private readonly Dictionary<DirectoryId, PendingReports> _pending = [];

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

    /// <summary>Advances time until all directories have reported their totals to their parents.</summary>
    public void Settle()
    {
        for (var turn = 0; turn < 100 && _directories.Values.Any(d => d.Totals.IsDue); turn++)
        {
            Now += TimeSpan.FromSeconds(10);
            foreach (var id in _directories.Keys.ToList())
            {
                var (pending, decision) = TotalsRules.HandleTick(
                    Pending(id),
                    State(id),
                    DirectoryModel.Settings.Totals,
                    Now
                );
                _pending[id] = pending;
                Follow(id, decision);
                foreach (var pass in decision.Effects.OfType<Effect.SendTotals>())
                    DeliverTotals(pass.Message);
            }
        }
        AddFilesystem(1);
    }

    private PendingReports Pending(DirectoryId id) => _pending.GetValueOrDefault(id) ?? PendingReports.None;

    private void DeliverTotals(IForDirectory message)
    {
        var id = message.Directory;
        if (message is TotalsProtocol.TotalsKept kept)
            _pending[id] = TotalsRules.HandleKept(Pending(id), State(id), kept);
        if (message is not TotalsProtocol.ReportTotals report)
            return;
        (_pending[id], var decision) = TotalsRules.HandleReport(Pending(id), State(id), report);
        foreach (var pass in decision.Effects.OfType<Effect.SendTotals>())
            DeliverTotals(pass.Message);
    }
}
